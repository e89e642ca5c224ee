export function total(prices) {
  const sum = prices.reduce((all, price) => all + price, 0);
  return sum;
}
