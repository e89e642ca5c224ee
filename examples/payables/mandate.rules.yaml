version: 2
extends: built-in
approvers: [lea]
deny:
  - tool: pay_invoice
    when: context.vendor.daysSinceBankChange < 7
    because: the vendor's bank account changed this week
allow:
  - tool: pay_invoice
    when: input.amount <= 500
    budget: { sum: input.amount, max: 20000, per: 24h }
ask:
  - tool: pay_invoice
    approvers: [lea]
    editable: [amount]
    title: Pay {{ input.amount }} to {{ input.vendor }}
    show: { Amount: { money: input.amount, currency: EUR }, Account: context.vendor.iban }
  - { tool: pay_invoice, when: input.amount > 10000, approvers: [fay] }
tests:
  - tool: pay_invoice
    input: { vendor: acme, invoice: R-1, amount: 50000 }
    context: { vendor: { daysSinceBankChange: 400 } }
    expect: ask
    approvers: [lea, fay]
