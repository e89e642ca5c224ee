import { expect, it } from 'vitest';
import { readConfig } from '../../src/config/config.ts';
import { listServiceVariables } from '../support/kubernetes.ts';

const POD = { ...listServiceVariables('MANDATE'), ...listServiceVariables('MANDATE_PAGE') };

it('ignores the variables of Kubernetes for Services whose names start with mandate', () => {
  expect(readConfig({ ...POD, MANDATE_MAX_AGENTS: '7' }).maxAgents).toBe(7);
});

it.each([
  ['MANDATE_MAX_AGENT', '7'],
  ['MANDATE_PORT', '8320'],
  ['MANDATE_METRICS_PORT', '9464'],
  ['MANDATE_SERVICE_URL', 'tcp://10.0.0.11:8320'],
])('still refuses %s=%s in a pod', (name, value) => {
  expect(() => readConfig({ ...POD, [name]: value })).toThrow(`Unknown setting ${name};`);
});
