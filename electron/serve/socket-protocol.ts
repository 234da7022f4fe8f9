/**
 * What is said on the engine's socket besides the contract. A guest that sends `INTRODUCES` and gets `OPENED_BY` back
 * describes itself as a `Caller` in its first message. Earlier releases send neither.
 */

export const INTRODUCES = 'synod-introduces';
/** Its value is `command` or `console`. */
export const OPENED_BY = 'synod-opened-by';

/** HTTP path that returns a new address of the console. */
export const ADDRESS_PATH = '/console-address';
