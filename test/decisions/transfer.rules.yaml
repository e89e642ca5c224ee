version: 2
approvers: [lea]
allow:
  - { tool: pay_invoice, when: input.amount <= 50000 }
ask:
  - tool: pay_invoice
    when: input.amount > 50000
    approvers: [lea]
    editable: [amount, vendor]
    title: Pay {{ input.amount }} to {{ input.vendor }}
    show: { Amount: { money: input.amount, currency: input.currency, cents: true }, Account: context.vendor.iban }
  - { tool: pay_invoice, when: input.amount > 1000000, approvers: [fay] }
  - { tool: pay_invoice, when: input.vendor == 'abroad', editable: [amount], irreversible: true }
