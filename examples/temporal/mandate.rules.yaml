version: 2
extends: built-in

deny:
  - { tool: refund, when: input.amount > 1000, because: refunds above 1000 go through accounting }
allow:
  - { tool: refund, when: input.order != "hurry" && input.amount > 0 && input.amount <= 100 }
ask:
  # Short enough that you can watch it expire.
  - { tool: refund, when: input.order == "hurry", deadline: 5s }
  - { tool: refund, when: input.order != "hurry", editable: [amount] }

tests:
  - { tool: refund, input: { order: A-1, amount: 40 }, expect: allow }
  - { tool: refund, input: { order: hurry, amount: 40 }, expect: ask }
  - { tool: refund, input: { order: A-1, amount: 250 }, expect: ask }
  - { tool: refund, input: { order: A-1, amount: 9000 }, expect: deny }
