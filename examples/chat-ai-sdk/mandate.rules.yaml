version: 2
extends: built-in
allow:
  - { tool: refund, when: input.amount > 0 && input.amount <= 50 }
ask:
  - tool: refund
    title: Refund {{ input.amount }} for order {{ input.order }}
tests:
  - { tool: refund, input: { order: A-1, amount: 40 }, expect: allow }
  - { tool: refund, input: { order: A-1, amount: 90 }, expect: ask }
