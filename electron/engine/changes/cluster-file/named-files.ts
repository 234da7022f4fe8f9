/** Reads the files that a cluster file names, and notes for the plan where each secret goes. */
import { MAX_CERTIFICATE_FILE_BYTES, certificateFileText } from '../../../contract/changes/cas.ts';
import type { ReferencedSecretFile } from '../../../contract/changes/cluster-files.ts';
import { decodeText, MAX_SECRET_FILE_BYTES } from '../../../contract/basics/text-file.ts';
import { readCertificates } from '../../state/certificates/ca-files.ts';
import { readSmallFile } from '../../state/computer/small-file.ts';
import { failureOf } from '../../state/failures/failure.ts';
import { resolveFilePath } from './file-hosts.ts';
import type { ClusterFileDeps } from './parts.ts';
import { formatYamlPath, type YamlPath, type ParsedClusterFile } from './read-file.ts';

/** `at`: the entry. `written`: its value; without one, the result is undefined. Throws FailureError `badClusterFile`. */
export interface ReferencedFiles {
  /** The file's first line. `goesTo`: the server that it is for, without any secret. */
  secret(at: YamlPath, written: string | undefined, goesTo: string): Promise<string | undefined>;
  /** As PEM. `written` is a path, or PEM itself. */
  certificates(at: YamlPath, written: string | undefined): Promise<string | undefined>;
  /** The files that `secret` has read so far. */
  readonly secretFiles: ReferencedSecretFile[];
}

/** `folder`: where relative paths start. Without it, they are refused. */
export function referencedFiles(
  deps: Pick<ClusterFileDeps, 'world'>,
  { refuse }: ParsedClusterFile,
  folder?: string,
): ReferencedFiles {
  const secretFiles: ReferencedSecretFile[] = [];
  const read = async (at: YamlPath, written: string, maxBytes: number) => {
    const path =
      resolveFilePath(deps, written, folder) ??
      refuse(at, `${formatYamlPath(at)}: specify a path that begins with / or ~.`);
    const bytes = await readSmallFile(path, maxBytes).catch(({ message }: Error) =>
      refuse(at, `the file for ${formatYamlPath(at)} cannot be read: ${message}.`),
    );
    return { path, bytes };
  };
  return {
    secretFiles,
    async secret(at, written, goesTo) {
      if (written === undefined) return undefined;
      const { path, bytes } = await read(at, written, MAX_SECRET_FILE_BYTES);
      secretFiles.push({ path, goesTo });
      return (
        decodeText(bytes).split('\n')[0] || refuse(at, `the first line in the file for ${formatYamlPath(at)} is empty.`)
      );
    },
    async certificates(at, written) {
      if (written === undefined || written.includes('-----BEGIN')) return written;
      const { bytes } = await read(at, written, MAX_CERTIFICATE_FILE_BYTES);
      const found = await readCertificates([certificateFileText(bytes)]).catch((error: unknown) => {
        const { message, nextStep } = failureOf(error);
        return refuse(at, `${formatYamlPath(at)}: ${message} ${nextStep}`);
      });
      return found.join('');
    },
  };
}
