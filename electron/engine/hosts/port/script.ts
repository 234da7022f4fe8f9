/**
 * A script is one thing that can be done on a host, with typed input and output. Over SSH it is shell text. A simulated
 * host acts on the input alone, so the input is data and never shell lines.
 */
import type { ExecOptions } from '../ssh/command-run.ts';
import type { RemoteScript } from '../ssh/run-script.ts';

/** The simulated host must implement each of these scripts, or it does not compile. */
export type HostScriptName =
  | 'answer'
  | 'observe'
  | 'applySteps'
  | 'capture'
  | 'closedFolder'
  | 'readRecord'
  | 'changeRecord'
  | 'readChanges'
  | 'readAuditLog'
  | 'changeAuditLog'
  | 'findClusters'
  | 'hasFolder'
  | 'hasFile'
  | 'fileSystem'
  | 'probeDisks'
  | 'removeEmptyFolders'
  | 'configuredDataDir'
  | 'checkRoom'
  | 'moveFolder'
  | 'listDataFolders'
  | 'surveyData'
  | 'readFile'
  | 'readEntries'
  | 'snapshotRevisions'
  | 'listSetAside'
  | 'deleteSetAside'
  | 'fenceData'
  | 'takeBackData'
  | 'stopGeneration'
  | 'runCommand'
  | 'reboot'
  | 'listBackups'
  | 'readBackup'
  | 'listPieces'
  | 'readPieces'
  | 'backupJob';

export type ScriptShell = RemoteScript['shell'];

export type ScriptLimits = Readonly<Pick<ExecOptions, 'patienceMs' | 'timeoutMs' | 'maxOutputBytes'>>;

interface ScriptWith<Effect, Input, Output> {
  readonly name: HostScriptName;
  readonly effect: Effect;
  readonly limits?: ScriptLimits;
  readonly shell: (input: Input) => ScriptShell | Promise<ScriptShell>;
  /** Only called if the script has run to its end, with exit code 0. */
  readonly read: (stdout: string, input: Input) => Output;
}

/** Changes nothing on the host. */
export type ReadOnlyShellScript<Input, Output> = ScriptWith<'reads', Input, Output>;
export type HostShellScript<Input, Output = void> = ScriptWith<'reads' | 'changes', Input, Output>;

/** `read` of a script that has no output. */
export const ignoreScriptOutput = (): void => undefined;
