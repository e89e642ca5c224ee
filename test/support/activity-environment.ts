import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';

type Arguments = ConstructorParameters<typeof MockActivityEnvironment>;

/** Returns an activity's context that logs only errors, because the default prints a stack for each expected refusal. */
export function createActivityEnvironment(info?: Arguments[0], options?: Arguments[1]): MockActivityEnvironment {
  return new MockActivityEnvironment(info, { logger: new DefaultLogger('ERROR'), ...options });
}
