import { CHECK_ARGUMENTS, leaveToPerson, type FactProblem } from '../../judge/facts/fault.ts';
import type { FetchFailure } from '../../integrations/mcp/gate.ts';

export const RETRY_FETCH =
  'Make the same call again later. If it still fails, tell the user that it cannot be done right now.';

const USE_OTHER_TOOL = leaveToPerson('change the rules to fetch this fact from another tool');

/** Explains a failure that the relay reports. `isCallable` says whether the model can call the tool itself. */
export function explainFetchFailure(outcome: FetchFailure, tool: string, isCallable: boolean): FactProblem {
  const { failure, detail, isFinal } = outcome;
  switch (failure) {
    case 'no answer': {
      if (isFinal !== true) return { cause: 'the server did not answer', advice: RETRY_FETCH, detail };
      const advice = leaveToPerson("fix the server or its login, using the error in Mandate's log");
      return { cause: 'the server refused the request or is not working', advice, detail };
    }
    case 'error':
      return { cause: `${tool} returned an error`, advice: CHECK_ARGUMENTS, detail };
    case 'input':
      return { cause: `${tool} has asked for input, which a fetch cannot give`, advice: USE_OTHER_TOOL };
    case 'no text':
      return { cause: `${tool} returned neither text nor structured content`, advice: USE_OTHER_TOOL };
    case 'too large':
      return {
        // Here the detail is the relay's own text.
        cause: `the response of ${tool} is too large (${detail})`,
        advice: leaveToPerson('change "fetch" or "with" in the rules so that the server returns less'),
      };
    case 'unlisted':
      return { cause: `the server does not list ${tool}`, advice: USE_OTHER_TOOL };
    // A tool that has lost its read-only mark has changed too.
    case 'not reading':
    case 'not accepted':
      return { cause: `${tool} is new or has changed`, advice: adviseOnDefinition(tool, isCallable) };
  }
}

function adviseOnDefinition(tool: string, isCallable: boolean): string {
  const remedy = `temporarily replace the rules for ${tool} with a plain "ask" rule, and approve one call to it`;
  if (!isCallable) return leaveToPerson(remedy);
  return `Call ${tool} once, so that a person can accept its definition, then repeat this call. If the rules refuse that too, tell the user that a person must ${remedy}.`;
}
