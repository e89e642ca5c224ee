version: 2
extends: built-in
deny:
  - { tool: refund, when: input.amount > 5000 }
allow:
  - tool: refund
    when: input.amount > 0 && input.amount <= 100
    budget: { sum: input.amount, max: 500, per: 24h }
ask:
  - tool: refund
    title: Refund {{ input.amount }} for order {{ input.order }}
    editable: [amount]
    deadline: 4h
    show:
      Amount: { money: input.amount, currency: USD }
tests:
  - { tool: refund, input: { order: A-1, amount: 40 }, expect: allow }
  - { tool: refund, input: { order: A-1, amount: 100 }, times: 6, expect: ask }
  - { tool: refund, input: { order: A-1, amount: 250 }, expect: ask }
  - { tool: refund, input: { order: A-1, amount: -40 }, expect: ask }
  - { tool: refund, input: { order: A-1, amount: 9000 }, expect: deny }
