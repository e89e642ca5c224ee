# One set of rules for tasks, coding agents, tools and MCP servers. A deny rule always wins.
version: 2
extends: built-in

deny:
  - { tool: refund, when: input.amount > 5000 }
  - { tool: bank/pay, when: input.amount > 800 }

allow:
  - { tool: refund, when: input.amount > 0 && input.amount <= 100, budget: { sum: input.amount, max: 500, per: 24h } }
  - { tool: bank/pay, when: input.amount > 0 && input.amount <= 50, budget: { sum: input.amount, max: 500, per: 24h } }

ask:
  - { run: npm run release, because: it creates the release tag }
  - tool: refund
    title: Refund {{ input.amount }} for order {{ input.order }}
    editable: [amount]
    show:
      Amount: { money: input.amount, currency: USD }

# Run them with: mandate rules
tests:
  - { run: git push --force origin main, expect: deny }
  - { run: npm run release, expect: ask }
  - { tool: refund, input: { order: A-1, amount: 40 }, expect: allow }
  - { tool: refund, input: { order: A-1, amount: 250 }, expect: ask }
  - { tool: refund, input: { order: A-1, amount: 9000 }, expect: deny }
  - { tool: bank/pay, input: { amount: 20 }, expect: allow }
  - { tool: bank/pay, input: { amount: 500 }, expect: ask }
  - { tool: bank/pay, input: { amount: 900 }, expect: deny }
