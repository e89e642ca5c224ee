import { proxyActivities } from '@temporalio/workflow';

const { refund } = proxyActivities({ startToCloseTimeout: '1 minute' });

/** An ordinary workflow. It knows Mandate only by the type of a failure. */
export async function returnOrder(order, amount) {
  try {
    return await refund({ order, amount });
  } catch (error) {
    if (!error.cause?.type?.startsWith('Mandate.')) throw error;
    return `Not refunded (${error.cause.type})`;
  }
}
