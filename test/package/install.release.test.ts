import { checkInstallation, gitUrl } from './check-installation.ts';

checkInstallation({
  source: gitUrl,
  resolutions: [
    ['nodenext', 'nodenext'],
    ['esnext', 'bundler'],
  ],
});
