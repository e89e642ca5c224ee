workflows:
  - { name: refundOrders, taskQueue: shop }
kinds:
  - { name: refund, module: ./refund.mjs }
