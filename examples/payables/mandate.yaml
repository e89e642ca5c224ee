kinds:
  - { name: pay_invoice, module: ./pay-invoice.mjs }
