import { describe, expect, it } from 'vitest';
import { parseMailDecision } from '../../../src/policy/reply/reply.ts';

const html = (text: string) => parseMailDecision(text, 'text/html');

describe('an answer in HTML', () => {
  it.each([
    ['a head that is not closed', '<head><title>x</title><body><p>APPROVE</p>'],
    ['capital letters', '<P>APPROVE</P>'],
    ['attributes with brackets', '<p title="<p>REJECT</p>">APPROVE</p>'],
    ['a quotation within a quotation', '<blockquote>a<blockquote>b</blockquote>REJECT</blockquote>APPROVE'],
    ['a reference without its semicolon', '<div>APPROVE&nbsp</div>'],
    ['a rule below', 'APPROVE<hr>Ana'],
    ['a list', '<ol><li>APPROVE</ol>'],
    ['a link', '<a href="https://example.org">APPROVE</a>'],
    ['a style in the word', 'APP<style>x</style>ROVE'],
  ])('counts with %s', (_what, text) => {
    expect(html(text)).toEqual({ verdict: 'approve' });
  });

  it.each([
    ['a quotation that is not closed', '<blockquote>x<p>APPROVE</p>'],
    ['a template', '<template><p>APPROVE</p></template>'],
    ['a script that is not closed', '<script>APPROVE'],
    ['a line end written as a reference', '<p>APPROVE&#10;only if the tests pass</p>'],
    ['an end tag without its start', 'DIS</div>APPROVE'],
    ['text before', 'I do not <p>APPROVE</p>'],
    ['text before the body', 'I do not<body>APPROVE</body>'],
    ['thousands of tags around it', `${'<div>'.repeat(50_000)}APPROVE`],
    ['a zero-width space', '<p>APPROVE&#8203;</p>'],
  ])('is none with %s', (_what, text) => {
    expect(html(text)).toEqual({ verdict: null });
  });
});

describe('a reason that the mail program has wrapped', () => {
  it.each([
    ['an empty line', '\r\n\r\nOn Mon, Ana wrote:'],
    ['a quotation', '\r\n> Code: mdt_1'],
    ['a signature', '\r\n-- \r\nAna'],
  ])('continues to %s', (_what, rest) => {
    const body = `REJECT: the invoice names another\r\n customer than the order, please\r\nask them first${rest}`;

    expect(parseMailDecision(body)).toEqual({
      verdict: 'reject',
      reason: 'the invoice names another customer than the order, please ask them first',
    });
  });
});

describe('a long message', () => {
  it('is found at the beginning of HTML that would take minutes to read', () => {
    expect(html(`<p>approve</p>${'<a>'.repeat(300_000)}`)).toEqual({ verdict: 'approve' });
  });

  it.each([
    '<',
    '&',
    '&#',
    '<p ',
    '<!--',
    '<blockquote>',
    '<b>',
    '</p>',
    '<a b="',
    '\n',
    '> ',
    ' ',
    '\u00a0',
    'APPROVE :',
  ])('takes no longer than its length asks for when it is very often %j', (piece) => {
    const long = piece.repeat(200_000 / piece.length);
    const started = process.cpuUsage();

    parseMailDecision(`approve${long}x`);
    parseMailDecision(long);
    html(`approve${long}x`);

    // Of the processor, which a machine may give to others for a while.
    expect(process.cpuUsage(started).user).toBeLessThan(4_000_000);
  });
});

describe('the reason in plain text', () => {
  const FROM = 'Mandate <approvals@mandate.example>';
  it.each([
    ['a line of underscores', `${'_'.repeat(32)}\nFrom: ${FROM}\nSent: Monday`],
    ['a title between dashes', `-----Original Message-----\nFrom: ${FROM}`],
    ['a title in German', `-------- Ursprüngliche Nachricht --------\nVon: ${FROM}`],
    ['headers alone', 'From: Mandate\nSent: Monday, 2 March 2026 10:00'],
    ['an attribution', `On Mon, 2 Mar 2026, ${FROM} wrote:\n\n> Code`],
    ['an attribution without an address', 'On Monday Mandate wrote:\n> Code'],
    ['a wrapped attribution', 'On Mon, 2 Mar 2026 at 10:00, Mandate <\napprovals@mandate.example> wrote:\n\n> Code'],
  ])('ends at %s', (_what, quotation) => {
    const { reason } = parseMailDecision(`REJECT: the notes\nare wrong\n${quotation}`);

    expect(reason).toBe('the notes are wrong');
  });

  it.each(['from: the old branch', 'On 2 March we ask ben@example.org', '--force is missing'])('keeps "%s"', (line) => {
    expect(parseMailDecision(`REJECT: no,\n${line}`).reason).toBe(`no, ${line}`);
  });
});
