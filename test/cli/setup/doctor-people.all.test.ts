import { expect, it } from 'vitest';
import { checkSignIn } from '../../../src/cli/setup/doctor-people.ts';
import { PageSettings } from '../../../src/config/page.ts';
import type { Config } from '../../../src/config/config.ts';

// Found before the provider is asked anything.
it('warns of a provider where everybody has an account, if it adds people', async () => {
  const signIn = { issuer: 'https://accounts.google.com', clientId: 'mandate', newPeople: true };
  const page = PageSettings.parse({ url: 'https://mandate.example.org', signIn });

  const found = await checkSignIn({ page } as Config);

  expect(found).toMatchObject({ status: 'warn', todo: expect.stringContaining('page.signIn.requiredClaims') });
});
