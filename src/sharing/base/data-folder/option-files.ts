// The files with the user's choices for the peer of one machine. They need no locks, so they belong in the home folder.

export const OPTIONS_FILE = 'options.json';
export const SETTINGS_FILE = 'settings.json';
