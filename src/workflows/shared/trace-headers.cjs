// Passes the trace of a workflow on to its activities and children. Temporal's own interceptors for workflows await
// their spans, which can reorder commands: a run that waits while an operator turns traces on or off would not replay.
const HEADER = '_tracer-data';

exports.interceptors = () => {
  let trace;
  const passOn = (input, next) => next(trace ? { ...input, headers: { ...input.headers, [HEADER]: trace } } : input);
  const execute = (input, next) => {
    trace = input.headers[HEADER];
    return next(input);
  };
  return {
    inbound: [{ execute }],
    outbound: [{ scheduleActivity: passOn, startChildWorkflowExecution: passOn, continueAsNew: passOn }],
  };
};
