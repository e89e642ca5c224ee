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
tests:
  - { tool: cancel, context: { user: { id: mia }, order: { user: mia, status: pending, total: 40 } }, expect: allow }
  - { tool: cancel, context: { user: { id: mia }, order: { user: mia, status: pending, total: 250 } }, expect: ask }
  - { tool: cancel, context: { user: { id: mia }, order: { user: tom, status: pending, total: 20 } }, expect: deny }
