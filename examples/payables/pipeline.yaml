name: payables
stages:
  - kind: agent
    name: pay
    agent: { id: clerk, command: [node, agent.mjs, invoices.json], repeatable: true, objective: Pay the open invoices. }
    actions: [{ kind: pay_invoice, approval: rules }]
