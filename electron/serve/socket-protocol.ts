/**
 * The handshake on the engine's socket. A guest that sends `INTRODUCES_HEADER` and gets `OPENED_BY_HEADER` back
 * describes itself as an `EngineCaller` in its first message. Earlier releases send neither header.
 */

export const INTRODUCES_HEADER = 'synod-introduces';
/** Says what opened the engine: `command` or `console`. */
export const OPENED_BY_HEADER = 'synod-opened-by';

/** HTTP path that returns a new address of the console. */
export const ADDRESS_PATH = '/console-address';
