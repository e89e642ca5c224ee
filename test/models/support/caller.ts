import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { ApplicationFailure } from '@temporalio/activity';
import { MockActivityEnvironment } from '@temporalio/testing';
import { DefaultLogger } from '@temporalio/worker';
import { ModelSettings, type ModelVariables } from '../../../src/contract/agent/model.ts';
import { ModelRequest, type ModelOutcome, type ModelReply } from '../../../src/contract/agent/model-call.ts';
import { callModel } from '../../../src/integrations/models/call-model.ts';
import type { ProviderName } from './provider-apis.ts';
import { KEY_ENV, type Answer, type StrictProvider } from './strict-provider.ts';

export function createActivity(attempt = 1, activityId: string = randomUUID()): MockActivityEnvironment {
  return new MockActivityEnvironment({ attempt, activityId }, { logger: new DefaultLogger('ERROR') });
}

/** Calls a provider, and extends the conversation as the loop does. */
export class Caller {
  system = 'Work.';
  messages: unknown[] = [{ role: 'user', content: 'Pay the invoice.' }];
  tools: object[] = [{ name: 'read', description: 'Reads.', parameters: { type: 'object', properties: {} } }];
  variables: ModelVariables = KEY_ENV;
  settings: ModelSettings;
  /** The result of each call of a tool. Default: a short one. */
  result: string | undefined;
  readonly outcomes: ModelOutcome[] = [];
  private readonly provider: StrictProvider;

  constructor(provider: StrictProvider, name: ProviderName, settings: object = {}) {
    provider.use(name);
    this.provider = provider;
    this.settings = ModelSettings.parse({ ...provider.settings(), ...settings });
  }

  async ask(answer?: Answer, activity = createActivity()): Promise<ModelReply> {
    const outcome = await this.call(answer, activity);
    if ('failure' in outcome) throw outcome.failure;
    const reply: ModelReply = JSON.parse(JSON.stringify(outcome.reply)); // as Temporal stores it
    const content = reply.calls.map(({ id, name }) => ({
      type: 'tool-result',
      toolCallId: id,
      toolName: name,
      output: { type: 'text', value: this.result ?? `Ran ${id}.` },
    }));
    const next = content.length > 0 ? { role: 'tool', content } : { role: 'user', content: 'Continue.' };
    this.messages.push(...reply.messages, next);
    return reply;
  }

  async fail(answer?: Answer, activity = createActivity()): Promise<ApplicationFailure> {
    const outcome = await this.call(answer, activity);
    assert('failure' in outcome, 'the call succeeded');
    return outcome.failure as ApplicationFailure;
  }

  private async call(answer: Answer | undefined, activity: MockActivityEnvironment): Promise<ModelOutcome> {
    if (answer !== undefined) this.provider.script = [answer];
    const request = ModelRequest.parse({ version: 1, system: this.system, messages: this.messages, tools: this.tools });
    const outcome: ModelOutcome = await activity.run(callModel, this.settings, this.variables, request);
    this.outcomes.push(outcome);
    return outcome;
  }
}
