import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { createOneTimeSignInToken } from '../../../src/server/sign-in/session.ts';
import { startPageInBrowser, type PageInBrowser } from '../../support/page-browser.ts';

describe.skipIf(inject('chromium') === '')('the sign-in page', () => {
  let world: PageInBrowser;
  beforeAll(async () => {
    world = await startPageInBrowser(['ana'], { roles: ['worker'] });
  });
  afterAll(() => world?.stop());

  const createToken = () => createOneTimeSignInToken('ana', world.mandate.store);

  it('takes the token of a link that is opened in its tab', async () => {
    const page = await world.open();
    await page.goto(`${world.url}/sign-in`);

    await page.goto(`${world.url}/sign-in#${await createToken()}`);
    await page.getByText('Your link has filled it in').waitFor();

    expect(page.url()).toBe(`${world.url}/sign-in`);
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.waitForURL('**/inbox');
  });

  it.each(['/requests/plan#step-18', '/rules#try'])('leads on to %s, also after a wrong token', async (path) => {
    const page = await world.open();
    const token = page.getByLabel('Your personal token');
    const remember = page.getByLabel('Remember this device');
    await page.goto(world.url + path);
    expect(await token.inputValue()).toBe('');

    await token.fill('wrong');
    await remember.check();
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('alert').waitFor();
    expect(await remember.isChecked()).toBe(true);
    await token.fill(await createToken());
    await page.getByRole('button', { name: 'Sign in' }).click();

    await page.waitForURL(world.url + path);
  });
});
