import { checkInstallation, gitUrl } from './check-installation.ts';

checkInstallation(gitUrl);
