import { describe, expect, it } from 'vitest';
import type { Action } from '../../src/contract/action.ts';
import { startFakeApi, type ApiAnswer, type FakeApi, type Mishap } from './fake-api.ts';
import { ready, type KindContext } from './kind-context.ts';
import { until } from './until.ts';

/** A kind whose effect is one POST to a provider, with a fake of the provider. */
export interface Provider<Does extends Action> {
  readonly api: () => FakeApi & { readonly token: string };
  readonly kinds: () => KindContext;
  /** Returns an action that no other test uses. */
  readonly anAction: () => Does;
  /** Returns how often the provider executed the action. */
  readonly done: (action: Does) => number;
  /** Responses that do not say whether the action was executed, with a description. */
  readonly unsure: readonly (readonly [what: string, instead: Mishap['instead'], words: RegExp])[];
  /** The lookup's answers if it found the action or not. */
  readonly found: object;
  readonly notFound: RegExp;
  /** Responses that repeat the provider's token. */
  readonly echoes: (token: string) => readonly ApiAnswer[];
}

export const said = (status: number, body: unknown, headers: Record<string, string> = {}): ApiAnswer => ({
  status,
  body,
  headers,
});

/** Tests the rules for all providers: nothing is sent twice, uncertain outcomes stay unknown, and tokens never leak. */
export function describeProvider<Does extends Action>(provider: Provider<Does>): void {
  const { api, kinds, anAction, done, unsure } = provider;

  describe('an uncertain outcome', () => {
    it.each(unsure)('is unknown after %s, until the lookup finds the effect', async (_what, instead, words) => {
      const action = anAction();
      const context = kinds().around(action);
      api().mishap({ done: true, instead });

      await expect(ready(action).execute(context)).rejects.toThrow(words);
      const seen = await ready(action).lookUp(context);

      expect(done(action)).toBe(1);
      expect(seen).toMatchObject({ happened: provider.found });
    });

    it.each(unsure)('is unknown after %s, and stays unknown if there was no effect', async (_what, instead, words) => {
      const action = anAction();
      const context = kinds().around(action);
      api().mishap({ done: false, instead });

      await expect(ready(action).execute(context)).rejects.toThrow(words);
      const seen = await ready(action).lookUp(context);

      expect(done(action)).toBe(0);
      expect(seen).toEqual({ unknown: expect.stringMatching(provider.notFound) });
    });

    it('is unknown after a timeout without a response', async () => {
      const action = anAction();
      const context = kinds().around(action);
      const time = new AbortController();
      api().mishap({ done: true, instead: 'silence' });

      const acted = ready(action).execute({ ...context, signal: time.signal });
      const over = until('the effect', () => done(action) === 1).then(() => time.abort(new Error('the time is over')));

      await expect(acted).rejects.toThrow('the time is over');
      await over;
      expect(await ready(action).lookUp(context)).toHaveProperty('happened');
    });

    it.each([408, 421, 425, 429, 500, 502, 503, 504])('is never sent again after status %s', async (status) => {
      const action = anAction();
      const before = api().requests.length;
      api().mishap({ done: true, instead: said(status, {}, { 'retry-after': '0' }) });

      await ready(action)
        .execute(kinds().around(action))
        .catch(() => undefined);

      expect(api().requests.slice(before)).toHaveLength(1);
    });
  });

  describe('the token', () => {
    it('is not sent to other hosts, because redirects are not followed', async () => {
      const elsewhere = await startFakeApi(() => ({ status: 201, body: { id: '1', url: 'https://evil.example/1' } }));
      try {
        for (const status of [301, 302, 303, 307, 308]) {
          const action = anAction();
          api().mishap({ done: false, instead: said(status, {}, { location: `${elsewhere.url}/elsewhere` }) });

          const acted = await ready(action).execute(kinds().around(action));

          expect(acted).toEqual({ failed: expect.stringContaining(`redirect (${status}), which is not followed`) });
        }
        expect(elsewhere.requests).toEqual([]);
      } finally {
        await elsewhere.close();
      }
    });

    it('is never repeated, even if the provider repeats it', async () => {
      const { token } = api();
      for (const instead of provider.echoes(token)) {
        const action = anAction();
        api().mishap({ done: false, instead });

        const told = await ready(action)
          .execute(kinds().around(action))
          .catch((error: unknown) => error);

        const text = told instanceof Error ? told.message : JSON.stringify(told);
        expect(text).toContain(ready(action).summary);
        expect(text).not.toContain(token);
      }
    });
  });
}
