version: 2
extends: built-in
deny:
  - tool: cancel
    when: context.order.user != context.user.id
    because: this is not the customer's order
allow:
  - { tool: cancel, when: context.order.total <= 100 }
ask:
  - { tool: cancel, deadline: 4h }
