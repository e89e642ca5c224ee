import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { createProof } from '../../src/activities/approval/decision-proof.ts';
import type { ProvenDecision } from '../../src/contract/approval/proof.ts';
import { parsePersonalToken, parseTokenProof, textToSign } from '../../src/policy/approval/token.ts';

const page = await readFile(new URL('../../docs/reference/proofs.md', import.meta.url), 'utf8');

describe('the page about proofs', () => {
  it('shows a valid proof', () => {
    const token = parsePersonalToken(/mdt_[0-9a-f]{16}_A{43}/.exec(page)?.[0] ?? '');
    const text = /^\{"decision".*$/m.exec(page)?.[0] ?? '';
    const written = /^mp1\..*$/m.exec(page)?.[0] ?? '';
    const proof = parseTokenProof(written);
    const { decision } = JSON.parse(text) as { decision: ProvenDecision };

    expect(proof && textToSign(proof, decision)).toBe(text);
    expect(token && proof && createProof(token, decision, proof.timeMs)).toBe(written);
  });
});
