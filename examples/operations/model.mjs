// Stands in for a model. The only correction that it understands is another discount.

const BODY = `Dear Anna,

Your plan ends next month, and we'd be glad to keep working with you. Your team has grown to 55 people this year, so I've added seats for everyone.

If you renew by Friday, we can offer you a 40% discount on the first year.

Kind regards,
The Kestrel team`;

export const CALLS = {
  send_email: {
    to: ['anna@northwind.example', 'finance@northwind.example', 'all-staff@northwind.example'],
    subject: 'Your renewal',
    body: BODY,
  },
  update_account: {
    account: 'northwind',
    fields: { stage: 'negotiation', seats: 55, owner: 'gus', auto_renew: true },
  },
  run_sql: {
    database: 'billing',
    sql: "UPDATE subscriptions\nSET ends_on = ends_on + INTERVAL '1 year'",
  },
};

/** Returns the corrected arguments, or undefined if the script can't follow the request. */
export function correct(input, requestedChanges) {
  const discount = requestedChanges.match(/\d+%/g)?.find((each) => !input.body?.includes(` ${each}`));
  return discount && input.body && { ...input, body: input.body.replace(/\d+%/, discount) };
}
