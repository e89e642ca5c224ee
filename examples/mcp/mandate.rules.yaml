version: 2
extends: built-in
deny:
  - { tool: bank/pay, when: input.amount > 800 }
allow:
  - tool: bank/pay
    when: input.amount > 0 && input.amount <= 50
    budget: { sum: input.amount, max: 500, per: 24h }
