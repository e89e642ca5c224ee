kinds:
  - { name: refund, module: ./refund.mjs }
