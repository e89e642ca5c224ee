kinds:
  - { name: pay_invoice, module: ./pay-invoice.mjs }
rules: { kinds: [pay_invoice] }
