/**
 * A recovery of 0.8.0 kept what it had read in its console's folder of the cluster. These files may be the only copy of
 * some writes, so they are sources until a new generation has served. The next recovery stages them on the hosts.
 */

/** Has the layout of the staged inputs on a host. */
export const CONSOLE_INPUTS_FOLDER = 'recovery-inputs';

/** A backup of a node's memory. */
export const rescuedMemoryFileOf = (generation: number) => `rescued-${generation}.backup`;

export const isConsoleInput = (name: string) => name === CONSOLE_INPUTS_FOLDER || /^rescued-\d+\.backup$/.test(name);
