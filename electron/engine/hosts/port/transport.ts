/** What carries the port's calls to a host: SSH (`ssh-transport.ts`), or a simulated fleet. */
import type { Writable } from 'node:stream';
import type { FilePatch } from '../../state/computer/file-patches.ts';
import type { HostShellScript, ScriptLimits } from './script.ts';

export interface HostLogin {
  readonly hostId: string;
  readonly asRoot: boolean;
}

export interface FileUpload {
  readonly localPath: string;
  /** The host gets the file with these changes, which `sha256` includes. */
  readonly patches?: readonly FilePatch[];
  /** Absolute. Its folder is created if it is missing. */
  readonly remotePath: string;
  /** The temporary file. Only one upload at a time may use it. */
  readonly partPath: string;
  readonly mode: number;
  /** For root: the folder belongs to the node's user, so that user writes and owns the file. */
  readonly asNode?: boolean;
  readonly sha256: string;
  readonly bytes: number;
  /** `ifWorthIt`: decided by samples of the file. */
  readonly compress: 'always' | 'ifWorthIt';
  readonly onProgress?: (progress: { sentBytes: number; totalBytes: number }) => void;
}

export interface UploadedFile {
  /** The file's content is unchanged as long as the host reports this identity. null: the host already had the file. */
  readonly identity: string | null;
}

export interface HostRunOptions extends ScriptLimits {
  readonly signal?: AbortSignal | undefined;
  readonly stdoutTo?: Writable | undefined;
}

export interface HostSession {
  run<Input, Output>(script: HostShellScript<Input, Output>, input: Input, options: HostRunOptions): Promise<Output>;
  upload(file: FileUpload, signal?: AbortSignal): Promise<UploadedFile>;
}

export interface HostTransport {
  /** Connects if necessary. Throws SshError. */
  open(login: HostLogin, signal?: AbortSignal): Promise<HostSession>;
}
