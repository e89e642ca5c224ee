export { containsMandateHook } from '../../../judge/hook/folder.ts';
