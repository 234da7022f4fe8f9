/** Common name of the console's certificate. Nodes give it root's rights, and no user can have this name. */
export const CONSOLE_USER = 'synod:console';
