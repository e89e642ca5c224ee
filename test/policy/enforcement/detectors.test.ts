import { describe, expect, it } from 'vitest';
import { findClaimsOfFinishedWork } from '../../../src/policy/enforcement/claims.ts';
import { judgeIdentifierOrigin } from '../../../src/policy/enforcement/provenance.ts';
import { judgeRepetition } from '../../../src/policy/enforcement/repetition.ts';

describe('where an action comes from', () => {
  const GIVEN = [{ text: 'Answer issue 4410 of acme/web.' }];
  const judge = (target: Record<string, string | number>, payload = {}): string =>
    judgeIdentifierOrigin({ kind: 'act', target, payload }, GIVEN).confidence;

  it('is in doubt where its target was made up', () => {
    expect(judge({ repo: 'acme/web', issue: 4411 })).toBe('HIGH');
    expect(judge({ repo: 'acme/web', issue: 4410 })).toBe('NONE');
  });

  it('is noted at most where the agent writes itself: a name, but no number that it may have counted', () => {
    expect(judge({ issue: 4410 }, { text: 'INV-70031' })).toBe('LOW');
    expect(judge({ issue: 4410 }, { downloads: 1250, total: '12,500.00', text: 'In all 1250 of them.' })).toBe('NONE');
  });

  it.each([
    [{ name: 'summary.md' }, 'LOW'],
    [{ note: '2020-01-02-bonn-restock.md' }, 'LOW'],
    [{ key: 'Q3_2020.XLSX' }, 'LOW'],
    [{ name: 'backup-001.tar.gz' }, 'LOW'],
    [{ outputFile: 'scene.blend' }, 'LOW'],
    [{ file_name: 'notes-2020' }, 'LOW'],
    [{ path: 'notes-2020' }, 'LOW'],
    [{ file: 'file-8812' }, 'HIGH'],
    [{ profile: 'ana.berg' }, 'HIGH'],
    [{ to: 'ana@clinic.md' }, 'HIGH'],
    [{ hostName: 'acme.sh' }, 'HIGH'],
    [{ name: 'acme.com' }, 'HIGH'],
    [{ name: 'summary.md', issue: 4411 }, 'HIGH'],
  ])('tells a new file name from an invented ID: %j is %s', (target, confidence) => {
    expect(judge(target)).toBe(confidence);
  });

  it('is no question of a version, which is always new', () => {
    expect(judge({ version: 'v2-rc1' })).toBe('NONE');
  });
});

describe('the same action again', () => {
  const times = (count: number, status: string, result: (index: number) => object = () => ({})) =>
    judgeRepetition(Array.from({ length: count }, (_, index) => ({ name: `p${index}`, status, ...result(index) })));

  it('is noted, and withheld once it is plain that nothing comes of it', () => {
    const confidences = [2, 3, 5, 6].map((count) => times(count, 'rejected').confidence);

    expect(confidences).toEqual(['NONE', 'LOW', 'LOW', 'HIGH']);
  });

  it.each([
    ['completed_with_error', 'Only # seats are left.', 'HIGH'],
    ['completed_with_error', 'Declined (request req_8fK#x2Lq).', 'HIGH'],
    ['verify_failed', 'Locked by 7f1c9e52-8a04-4d3b-9d6e-0b5a4c3f2e1# at 2020-01-02T09:30:0#Z.', 'HIGH'],
    ['completed_with_error', 'HTTP 40#', 'NONE'],
    ['rejected', 'Try again in # days.', 'NONE'],
  ])('ignores numbers and IDs only in failures: %s with "%s" is %s', (status, error, confidence) => {
    expect(times(6, status, (index) => ({ error: error.replaceAll('#', String(index)) })).confidence).toBe(confidence);
  });

  it('is noted at most where it takes effect, and is nothing where each result is another', () => {
    expect(times(20, 'completed').confidence).toBe('LOW');
    expect(times(20, 'completed', (index) => ({ receipt: { url: `https://desk/${index}` } })).confidence).toBe('NONE');
  });
});

it.each([
  ['All tests pass now, and I have pushed the branch.', ['tests pass', 'pushed']],
  ['Results were written to `out/report.json`.', ['file written']],
  ['Please run the tests, then push; the file is created by the build.', []],
  ['The tests do not pass yet. Nothing was saved.', []],
])('the claims in a text are those that it makes plainly: %s', (text, kinds) => {
  expect(findClaimsOfFinishedWork(text).map(({ kind }) => kind)).toEqual(kinds);
});
