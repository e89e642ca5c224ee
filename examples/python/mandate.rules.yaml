version: 2
extends: built-in
deny:
  - { tool: refund, when: input.amount > 5000, because: refunds above 5000 go through accounting }
allow:
  - { tool: refund, when: input.amount > 0 && input.amount <= 100 }
ask:
  - { tool: refund, editable: [amount] }
