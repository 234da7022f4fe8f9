/**
 * The handshake on the engine's socket. A guest that sends `CALLER_INTRODUCTION_HEADER` and gets `ENGINE_OPENED_BY_HEADER` back
 * describes itself as an `EngineCaller` in its first message. Earlier releases send neither header.
 */

export const CALLER_INTRODUCTION_HEADER = 'synod-introduces';
/** Says what opened the engine: `command` or `console`. */
export const ENGINE_OPENED_BY_HEADER = 'synod-opened-by';
/** Sent by engines that record a caller's `why`, which those before 0.7.0 do not. */
export const RECORDS_REASON_HEADER = 'synod-records-reason';

/** HTTP path that returns a new address of the console. */
export const CONSOLE_ADDRESS_PATH = '/console-address';
