import { nodePackage } from '../support/verdaccio.ts';

/** The newest integrations, with the versions that they require. */
export const INTEGRATIONS = {
  '@temporalio/ai-sdk': '1.23.0',
  '@temporalio/envconfig': '1.23.0',
  '@temporalio/openai-agents': '1.23.0',
  ai: '7.1.21',
  '@ai-sdk/openai-compatible': '3.0.103',
  [nodePackage()]: '26.15.1',
};
export const PYTHON_INTEGRATIONS = ['temporalio==1.39.0', 'temporalio-openai-agents==1.1.0'];
