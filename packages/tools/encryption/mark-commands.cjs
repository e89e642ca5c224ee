// A codec only knows the IDs of a place, which anyone can reuse. So this interceptor adds which activity an input is for,
// and which workflow has sent an event. It runs in the workflows' bundle, and changes no command's order.
exports.interceptors = () => {
  let ownId = '';
  return {
    internals: [
      {
        activate(input, next) {
          for (const job of input.activation.jobs ?? []) ownId = job.initializeWorkflow?.workflowId ?? ownId;
          next(input);
        },
        concludeActivation(input, next) {
          for (const command of input.commands) {
            const activity = command.scheduleActivity ?? command.scheduleLocalActivity;
            const child = command.startChildWorkflowExecution;
            if (activity) mark(activity.arguments, 'mandate-activity', activity.activityType);
            if (child?.workflowType === 'mandateEvent') mark(child.input, 'mandate-parent', ownId);
          }
          return next(input);
        },
      },
    ],
  };
};

function mark(payloads, name, text) {
  // A raw value may be passed to several activities, so its payload mustn't change.
  payloads?.forEach(({ metadata, data }, index) => {
    payloads[index] = { metadata: { ...metadata, [name]: new TextEncoder().encode(text) }, data };
  });
}
