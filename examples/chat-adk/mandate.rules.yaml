version: 2
extends: built-in # only covers coding agents and wrapped MCP servers, not the tools below
allow:
  - { tool: refund, when: input.amount > 0 && input.amount <= 100 }
ask:
  - { tool: refund, editable: [amount] }
tests:
  - { tool: refund, input: { order: A-1, amount: 40 }, expect: allow }
  - { tool: refund, input: { order: A-1, amount: 250 }, expect: ask }
