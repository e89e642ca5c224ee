version: 2
extends: built-in
deny:
  - { tool: bank/pay, when: input.amount > 800 }
allow:
  - tool: bank/pay
    when: input.amount > 0 && input.amount <= 50
    budget: { sum: input.amount, max: 500, per: 24h }
tests:
  - { tool: bank/pay, input: { amount: 20 }, expect: allow }
  - { tool: bank/pay, input: { amount: 50 }, times: 11, expect: ask }
  - { tool: bank/pay, input: { amount: 500 }, expect: ask }
  - { tool: bank/pay, input: { amount: -20 }, expect: ask }
  - { tool: bank/pay, input: { amount: 900 }, expect: deny }
