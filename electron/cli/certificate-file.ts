import { readFileSync } from 'node:fs';
import { CERTIFICATE_FILE_BYTES, certificateFileText } from '../contract/cas.ts';
import { UsageError } from './context.ts';
import { localPath } from './local-path.ts';

/** A file with certificates or a key, as the engine takes it. Throws UsageError. */
export function readCertificateFile(name: string): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(localPath(name));
  } catch (error) {
    throw new UsageError(`cannot read ${name}: ${(error as Error).message}`);
  }
  if (bytes.length > CERTIFICATE_FILE_BYTES) throw new UsageError(`${name} is too large for a file of certificates`);
  return certificateFileText(bytes);
}
