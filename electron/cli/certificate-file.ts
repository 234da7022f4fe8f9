import { CERTIFICATE_FILE_BYTES, certificateFileText } from '../contract/cas.ts';
import { readCertificates } from '../engine/certificates/ca-files.ts';
import { failureOf } from '../engine/failures/failure.ts';
import { UsageError } from './context.ts';
import { readBytes } from './text-input.ts';

/** A file with certificates or a key, as the engine takes it. Throws UsageError. */
export async function readCertificateFile(name: string): Promise<string> {
  return certificateFileText(await readBytes(name, CERTIFICATE_FILE_BYTES));
}

export function readCertificateFiles(names: readonly string[]): Promise<string[]> {
  return Promise.all(names.map(readCertificateFile));
}

/** Only the certificates of a file, as PEM. Throws UsageError. */
export async function readAuthorities(name: string): Promise<string> {
  const found = await readCertificates([await readCertificateFile(name)]).catch((error: unknown) => {
    const { message, nextStep } = failureOf(error);
    throw new UsageError(`${name}: ${message} ${nextStep}`);
  });
  return found.join('');
}
