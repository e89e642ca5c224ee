export { HOOK_SECONDS } from '../../../adapters/shared/task.ts';
