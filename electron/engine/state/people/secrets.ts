/**
 * The token of a link and the secret of a session are 256 random bits. They are kept and looked up by their hashes, so
 * neither a file nor the time of a lookup tells anything about them.
 */
import { hash, randomBytes } from 'node:crypto';

export const newSignInSecret = (): string => randomBytes(32).toString('base64url');
export const hashOfSignInSecret = (secret: string): string => hash('sha256', secret);
