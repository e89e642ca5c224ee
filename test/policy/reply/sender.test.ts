import { describe, expect, it } from 'vitest';
import { parseSenderAddress } from '../../../src/policy/reply/headers.ts';
import { checkReplySender, isSenderDomainAuthenticated } from '../../../src/policy/reply/sender.ts';

const results = (...values: string[]) => ({ from: 'ana@example.org', authenticationResults: values });
const trusted = (value: string) => isSenderDomainAuthenticated(results(value), 'mx.example.org');

describe('the sender of a message', () => {
  it.each([
    ['eve@attacker.example <ana@example.org>', 'an address as a name that is not quoted'],
    ['<ana@example.org> eve@attacker.example', 'another address behind it'],
    ['Team: ana@example.org;', 'a group'],
    ['ana@example.org (a comment that does not end', 'a comment that does not end'],
    ['"Ana <ana@example.org>', 'a quotation that does not end'],
    ['<ana@example.org', 'a bracket that does not end'],
    ['"ana"@example.org', 'a quoted local part'],
    ['Ana ana@example.org', 'a name without brackets'],
    ['ana@example.org@attacker.example', 'two at signs'],
    ['<@relay.example:ana@example.org>', 'a route'],
    ['<ana@example.org>,', 'a list'],
    ['', 'nothing'],
  ])('is unknown in %s: %s', (from) => {
    expect(parseSenderAddress(from)).toBeUndefined();
  });

  it.each([
    'ana@example.org',
    ' <ana@example.org>\r\n ',
    '=?utf-8?q?An=C3=A1?= <ana@example.org>',
    '"Example, Ana (\\"eve@attacker.example\\")" <ana@example.org> (on the road)',
    'Ana Example\r\n (the (real) one) < ana@example.org >',
  ])('is the one address of %j', (from) => {
    expect(parseSenderAddress(from)).toBe('ana@example.org');
  });

  it('is not confused with a person whose address looks similar', () => {
    const sent = {
      messageId: '<a@b>',
      token: 't',
      approvers: ['mike@example.org'],
      trustedAuthservId: 'mx.example.org',
    };

    const judged = checkReplySender({ from: 'mi\u212ae@example.org', inReplyTo: '<a@b>', token: 't' }, sent);

    expect(judged).toBe('not_an_approver');
  });
});

describe('the results of the receiving server', () => {
  it.each([
    'mx.example.org; dkim / 1 = pass header . d = example.org',
    '"mx.example.org"; dkim=pass header.d="example.org"',
    'mx.example.org (a (nested) one); spf=pass smtp.mailfrom="ana;x"@example.org',
    'mx.example.org; spf=pass smtp.mailfrom=example.org',
    'mx.example.org; dkim=pass header.b=AbC/dE+= header.s=k1 header.d=example.org',
    'mx.example.org; dkim=pass\r\n\theader.i=ana@example.org;\r\n dmarc=fail',
    'mx.example.org; dkim=pass reason="dkim=fail; x" header.d=example.org;',
    'mx.example.org; dkim=fail ("body hash did not verify") header.d=a.example; dkim=pass header.d=example.org',
    'mx.example.org; spf=pass (a: domain of ana@example.org designates 192.0.2.1) smtp.mailfrom=ana@example.org',
  ])('are a pass in %j', (value) => {
    expect(trusted(value)).toBe(true);
  });

  it.each([
    'mx.example.org; dkim=fail reason="x; dkim=pass header.d=example.org"',
    'mx.example.org; dkim="pass" header.d=example.org x',
    'mx.example.org; dkim=pass header.d=attacker.example header.d=example.org',
    'mx.example.org; dkim=pass header.i=@example.org header.d=attacker.example',
    'mx.example.org; spf=pass smtp.mailfrom="ana@example.org"@attacker.example',
    'mx.example.org; spf=pass smtp.mailfrom=attacker"@example.org"',
    'mx.example.org; dkim=pass header.d=',
    'mx.example.org dkim=pass header.d=example.org',
    'mx.example.org x; dkim=pass header.d=example.org',
    'mx.example.org; x-dkim=pass header.d=example.org',
    'mx.example.org; forged dkim=pass header.d=example.org',
    'mx.example.org; dkim=pass (header.d=example.org',
    'mx.example.org; dkim=pass "header.d=example.org',
    'mx.example.org; dkim=pass header.d=.org',
    'mx.example.org; spf=pass (domain of "x); dkim=pass header.d=example.org; spf=pass (y"@attacker.example) smtp.mailfrom=a@attacker.example',
    'mx.example.org; spf=pass (domain of "x\\"); dkim=pass header.d=example.org; spf=pass (\\"y"@attacker.example)',
    'mx.example.org; spf=pass (domain of "x"); dkim=pass header.d=example.org; spf=pass ("y"@attacker.example)',
    'mx.example.org; spf=fail (domain of x); dkim=pass header.d=example.org; y@attacker.example) smtp.mailfrom=x',
    'mx.example.org; dkim=pass header.d=example.org; spf=fail (an end that does not come',
    'mx.example.org; dkim=pass header.d=example.org; spf=fail smtp.mailfrom="an end that does not come',
    '(one "x) mx.example.org; dkim=pass header.d=example.org',
    'dkim=pass header.d=example.org',
    '',
  ])('are none in %j', (value) => {
    expect(trusted(value)).toBe(false);
  });

  it('are not looked for below one of ours that says nothing', () => {
    const values = results('mx.example.org and more; none', 'mx.example.org; dkim=pass header.d=example.org');

    expect(isSenderDomainAuthenticated(values, 'mx.example.org')).toBe(false);
  });

  it('are not looked for below one of ours that may be read in more than one way', () => {
    const values = results('("a" b) mx.example.org; none', 'mx.example.org; dkim=pass header.d=example.org');

    expect(isSenderDomainAuthenticated(values, 'mx.example.org')).toBe(false);
  });

  it.each(['(', '"', '<', 'a=b ', 'a. .b', ';', '=', '\\', '(a) '])(
    'take no longer than their length asks for when they are very often %j',
    (piece) => {
      const long = piece.repeat(200_000 / piece.length);
      const started = process.cpuUsage();

      trusted(`mx.example.org; dkim=pass ${long}`);
      parseSenderAddress(`${long} <ana@example.org>`);
      checkReplySender({ from: long, inReplyTo: long, references: long }, { ...SENT, token: 'x' });

      // Of the processor, which a machine may give to others for a while.
      expect(process.cpuUsage(started).user).toBeLessThan(4_000_000);
    },
  );
});

const SENT = { messageId: '<a@b>', token: 't', approvers: [], trustedAuthservId: 'mx.example.org' };

describe('the results of a provider', () => {
  const EXCHANGE =
    'spf=pass (sender IP is 192.0.2.7)\r\n smtp.mailfrom=example.org; dkim=pass (signature was verified)\r\n' +
    ' header.d=example.org;dmarc=pass action=none\r\n header.from=example.org;compauth=pass reason=100';
  const FASTMAIL =
    'mx4.messagingengine.com;\r\n dkim=pass (2048-bit rsa key sha256) header.d=example.org header.i=@example.org' +
    ' header.b=Zm9v/A== header.a=rsa-sha256 header.s=k1 x-bits=2048;\r\n' +
    ' dmarc=pass policy.published-domain-policy=none (p=none,d=none,d.eval=none) header.from=example.org';

  const GMAIL =
    'mx.google.com;\r\n       dkim=pass header.i=@example.org header.s=k1 header.b=Zm9vYmFy;\r\n' +
    '       spf=pass (google.com: domain of ana@example.org designates 192.0.2.7 as permitted sender)' +
    ' smtp.mailfrom=ana@example.org;\r\n       dmarc=pass (p=REJECT sp=REJECT dis=NONE) header.from=example.org';
  const YAHOO =
    'atlas-production.example.yahoo.com;\r\n dkim=pass header.i=@example.org header.s=k1;\r\n' +
    ' spf=pass smtp.mailfrom=example.org;\r\n dmarc=pass(p=REJECT) header.from=example.org;';
  const AMAZON_SES =
    'amazonses.com;\r\n spf=pass (spfCheck: domain of example.org designates 192.0.2.7 as permitted sender)' +
    ' client-ip=192.0.2.7; envelope-from=ana@example.org; helo=mail.example.org;\r\n' +
    ' dkim=pass header.i=@example.org;\r\n dmarc=pass header.from=example.org;';
  const EXIM =
    'mx.example.net;\r\n\tiprev=pass (mail.example.org) smtp.remote-ip=192.0.2.7;\r\n' +
    '\tspf=pass smtp.mailfrom=example.org;\r\n\tdkim=pass header.d=example.org header.s=k1 header.a=rsa-sha256';

  it.each([
    ['Exchange Online, which does not name itself', EXCHANGE, 'mx.microsoft.com'],
    ['Fastmail, which has many servers', FASTMAIL, '*.messagingengine.com'],
    ['Gmail', GMAIL, 'mx.google.com'],
    ['Yahoo, which puts no space before comments', YAHOO, '*.yahoo.com'],
    ['Amazon SES', AMAZON_SES, 'amazonses.com'],
    ['Exim', EXIM, 'mx.example.net'],
  ])('are read from %s', (_provider, header, id) => {
    expect(isSenderDomainAuthenticated(results(header), id)).toBe(true);
    expect(isSenderDomainAuthenticated({ ...results(header), from: 'ana@other.example' }, id)).toBe(false);
  });

  it('without a name are believed of Exchange Online only', () => {
    expect(isSenderDomainAuthenticated(results(EXCHANGE), 'mx.example.org')).toBe(false);
    expect(isSenderDomainAuthenticated(results(FASTMAIL), '*.example.org')).toBe(false);
  });
});
