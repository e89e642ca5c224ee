/** The configuration file of a project. */
export const PROJECT_CONFIG = 'mandate.yaml';

/** The file in the data folder in which `mandate start` remembers its settings. */
export const SERVER_FILE_NAME = 'server.json';

/** The folder, within the user's data folder, with a mark for each trusted project. */
export const TRUSTED_PROJECTS_FOLDER = 'trusted-projects';
