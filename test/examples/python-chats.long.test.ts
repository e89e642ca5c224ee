import { randomUUID } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Refusal } from '../agents/support/model.ts';
import type { Reply } from '../agents/support/protocols.ts';
import { CallWorld } from '../support/call-world.ts';
import { castVote } from '../support/cast-vote.ts';
import { GOOGLE_ADK, installPythonPackages, PYTHON_FRAMEWORKS, PYTHON_SOURCE } from '../support/python.ts';
import { until } from '../support/until.ts';
import { findExampleFile, openChat, startChatModel, type Chat, type ChatModel } from './support/python-chat.ts';

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start();
});
afterAll(() => world.stop());

async function isInInbox(requestId: string): Promise<boolean> {
  return (await world.client.inbox()).some((each) => each.requestId === requestId);
}

const approve = (requestId: string): Promise<void> =>
  castVote(world.client, requestId, { by: 'ana', verdict: 'approve' });

/** Delivers to a thread with a UUID, in a graph whose input schema has no `messages`. */
const DELIVER_TO_OTHER_GRAPH = `
import typing, uuid
from langgraph.graph import START, MessagesState, StateGraph
from mandate_tools import LaterOutcome
import chat

class Question(typing.TypedDict):
    question: str

chat_id = uuid.uuid4()

def answer(state: MessagesState):
    print("Locked:", chat.get_lock(chat_id).locked())
    return {"messages": [("ai", "Hello")]}

builder = StateGraph(MessagesState, input_schema=Question).add_node(answer).add_edge(START, "answer")
chat.graph = builder.compile(chat.checkpointer)
chat.show_waiting = lambda chat_id: None
chat.graph.invoke({"question": "Hi"}, chat.to_config(str(chat_id)))
chat.deliver(LaterOutcome("outcome-1", "done", "action-1", str(chat_id), "refund", "call-1", "Finished."))
`;

// The frameworks take seconds to import, so the tests of an example share one chat, and each has its own order.
describe.each([
  ['chat-langgraph', PYTHON_FRAMEWORKS],
  ['chat-adk', GOOGLE_ADK],
])('examples/%s', (example, packages) => {
  let [python, folder] = ['', ''];
  let model: Omit<ChatModel, 'intercept'> & { intercept: (text: string) => Promise<Refusal | Reply | undefined> };
  let chat: Chat;
  const actionIds: string[] = [];
  const open = (): Chat => openChat(example, { example, python, folder, world, model });

  beforeAll(async () => {
    world.writeRules(readFileSync(findExampleFile(example, 'mandate.rules.yaml'), 'utf8'));
    folder = mkdtempSync(join(tmpdir(), 'mandate-chat-'));
    [python, model] = await Promise.all([installPythonPackages(packages), startChatModel()]);
    chat = open();
  });
  afterAll(async () => {
    await chat.kill();
    model.close();
    rmSync(folder, { recursive: true });
  });

  const count = (pattern: string): number => chat.output().match(new RegExp(pattern, 'g'))?.length ?? 0;
  const countPayments = (order: string): number => count(`The bank pays \\d+ for order ${order}`);
  const toAnswer = (order: string): string => `Agent: I read: \\[Notice\\].*${order}`;
  const waitForAnswer = (order: string): Promise<void> => chat.waitFor(new RegExp(toAnswer(order)));
  const waitForDelivery = (): Promise<unknown> =>
    until('the delivery', async () => !(await world.mandate.store.laterCalls.listOfActions(actionIds)).length);

  /** Sends a message, and waits for the agent's reply. */
  async function say(text: string): Promise<void> {
    const replies = count('Agent: ');
    chat.send(text);
    await chat.waitFor(() => count('Agent: ') > replies);
  }

  /** Asks for a refund that needs approval, and returns the ID of its request. */
  async function askForRefund(order: string): Promise<string> {
    await say(`Refund ${order} 250`);
    await chat.waitFor(new RegExp(`Waiting for approval: refund .*${order}`));
    // The model reads the ID in the tool's result.
    const [, requestId = ''] = /request ([\w-]+)/.exec(model.texts.at(-1) ?? '') ?? [];
    await until('the request', () => isInInbox(requestId));
    actionIds.push(requestId);
    return requestId;
  }

  /** Returns how often the model finds the outcome for an order in its next turn. */
  async function countNotices(order: string): Promise<number> {
    await waitForDelivery();
    await say('Thanks');
    return model.texts.filter((text) => text.startsWith('[Notice]') && text.includes(order)).length;
  }

  /** Makes the model call its tool for withdrawals, and returns what the model reads. */
  async function askToWithdraw(requestId: string): Promise<string | undefined> {
    const call = { id: randomUUID(), tool: 'withdraw_request', input: { request_id: requestId } };
    model.intercept = (text) => Promise.resolve(text === 'Take it back' ? call : undefined);
    await say('Take it back');
    return model.texts.at(-1);
  }

  it('pays a duplicate refund once, even if it comes from a new delegation', async () => {
    await say('Refund A-1 40');
    await say('Refund A-1 40');

    expect(countPayments('A-1')).toBe(1);
    expect(model.texts.at(-1)).toContain('Refunded 40.');
  });

  it('answers while a refund waits, and takes one turn for an outcome that is delivered twice', async () => {
    const requestId = await askForRefund('A-2');
    // As after a crash just before the acknowledgement.
    const acknowledge = vi.spyOn(world.mandate.store.laterCalls, 'markDelivered').mockResolvedValueOnce();
    onTestFinished(() => acknowledge.mockRestore());

    await approve(requestId);

    expect(await countNotices('A-2')).toBe(1);
    expect(acknowledge).toHaveBeenCalledTimes(2);
    expect(count(`${toAnswer('A-2')}.*Refunded 250`)).toBe(1);
    expect(countPayments('A-2')).toBe(1);
  });

  it('keeps an outcome that arrives in the middle of a turn', async () => {
    const requestId = await askForRefund('A-3');
    model.intercept = async (text) => {
      if (text !== 'Any news?') return undefined;
      await approve(requestId);
      await chat.waitFor(/pays 250 for order A-3/);
      // Gives a delivery that doesn't wait the time to interfere.
      await sleep(500);
      return undefined;
    };

    await say('Any news?');

    expect(await countNotices('A-3')).toBe(1);
    expect(chat.output()).toMatch(/I read: Any news\?.*I read: \[Notice\][^\n]*A-3/s);
  });

  it('answers an outcome although the model fails the first time', async () => {
    const requestId = await askForRefund('A-4');
    const refusal = { status: 400, body: { error: { message: 'The model is unavailable.' } } };
    model.intercept = vi.fn<ChatModel['intercept']>().mockResolvedValueOnce(refusal);

    await approve(requestId);
    await waitForAnswer('A-4');

    expect(await countNotices('A-4')).toBe(1);
  });

  it('pays with the same approval once the bank is back', async () => {
    const requestId = await askForRefund('A-5');
    writeFileSync(join(folder, 'bank-is-down'), '');
    await approve(requestId);
    await until('the delay to be shown', async () => {
      await say('And now?');
      return /Delayed: refund .*A-5/.test(chat.output());
    });

    rmSync(join(folder, 'bank-is-down'));
    await waitForAnswer('A-5');

    expect(countPayments('A-5')).toBe(1);
    expect(count(toAnswer('A-5'))).toBe(1);
  });

  it('lets the model withdraw a request by its ID, and starts no turn for the outcome', async () => {
    const requestId = await askForRefund('A-8');

    expect(await askToWithdraw('')).toContain('Nothing was withdrawn');
    expect(await askToWithdraw('no-such-request')).toContain(`(ID ${requestId})`);
    expect(/Waiting calls \(.*?\]/.exec(model.body)?.[0]).toContain(requestId);
    expect(await isInInbox(requestId)).toBe(true);

    await askToWithdraw(requestId);
    await until('the request to end', async () => !(await isInInbox(requestId)));

    expect(await countNotices('A-8')).toBe(1);
    expect(count(toAnswer('A-8'))).toBe(0);
  });

  it.runIf(example === 'chat-langgraph')('tells the model not to repeat a call that timed out', async () => {
    writeFileSync(join(folder, 'bank-is-slow'), '');
    onTestFinished(() => rmSync(join(folder, 'bank-is-slow')));

    await say('Refund A-9 40');

    expect(model.texts.at(-1)).toMatch(/The bank timed out.*may have taken effect.*do not repeat/s);
  });

  it.runIf(example === 'chat-langgraph')("doesn't send cut-off arguments back to the provider", async () => {
    const call = { id: 'cut-off', type: 'function', function: { name: 'refund', arguments: '{"order":' } };
    const choice = { index: 0, finish_reason: 'length', message: { role: 'assistant', tool_calls: [call] } };
    const cutOff = { status: 200, body: { choices: [choice] } };
    model.intercept = (text) => Promise.resolve(text === 'Refund it all' ? cutOff : undefined);

    await say('Refund it all');
    await say('Hello?');

    expect(model.texts.at(-1)).toBe('Hello?');
    expect(model.body).not.toContain('cut-off');
  });

  it.runIf(example === 'chat-langgraph')('locks a UUID thread, and raises if its graph drops the notice', async () => {
    const env = { PYTHONPATH: [PYTHON_SOURCE, findExampleFile(example, '')].join(delimiter), OPENAI_API_KEY: 'unused' };
    const options = { cwd: folder, env, extendEnv: false, reject: false };

    const { stdout, stderr } = await execa(python, ['-c', DELIVER_TO_OTHER_GRAPH], options);

    expect(stderr).toContain('RuntimeError: The graph dropped the notice');
    expect(stdout).toMatch(/Locked: False.*Locked: True/s);
  });

  it('keeps the chat open while Mandate is down, and pays afterwards', async () => {
    const requestId = await askForRefund('A-6');
    await world.stopServer();
    try {
      chat.send('/close');
      await say('Still there?');
      expect(await askToWithdraw(requestId)).toContain('may still be open');
      await chat.waitFor(/Could not run approved calls/);
      await chat.waitFor(/Please try again.*I read: Still there\?.*can't be shown/s);
    } finally {
      await world.startServer();
    }

    await approve(requestId);
    await waitForAnswer('A-6');

    expect(countPayments('A-6')).toBe(1);
  });

  it('shows a waiting refund after a restart, and withdraws it when the chat is closed', async () => {
    const requestId = await askForRefund('A-7');
    await chat.leave();
    chat = open();
    await chat.waitFor(/Waiting for approval: refund .*A-7/);
    await say('Back again');
    expect(model.texts).toContain('Refund A-7 250');

    chat.send('/close');
    await chat.waitFor(/Closed/);
    await chat.leave();

    await until('the request to end', async () => !(await isInInbox(requestId)));
    await expect(approve(requestId)).rejects.toThrow('refused');

    // The outcome of the withdrawn call must not bring the chat back.
    chat = open();
    expect(await countNotices('A-7')).toBe(0);
    expect(model.texts).not.toContain('Back again');
    expect(countPayments('A-7')).toBe(0);
  });
});
