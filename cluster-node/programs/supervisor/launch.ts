/** Reads from a node's folder which program to start, and with which arguments. */
import { spawn, type ChildProcess } from 'node:child_process';
import { readFileSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { nodeLayout } from '../../shared/contract/host/host-layout.ts';
import { callFailedError } from './socket-call.ts';

const launchConfigSchema = z.object({ runtime: z.string().startsWith('/'), release: z.string().startsWith('/') });
export type LaunchConfig = z.infer<typeof launchConfigSchema>;

/** Reread at each start, so that an upgrade is a changed file and a restart. Throws CallFailedError with the cause. */
export function readLaunchConfig(nodeDir: string): LaunchConfig {
  const path = join(nodeDir, nodeLayout.launch);
  try {
    return launchConfigSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  } catch (cause) {
    const why = cause instanceof z.ZodError ? z.prettifyError(cause) : String(cause);
    throw callFailedError('failed', `${path} does not say what to start: ${why}`, 'provision the node again');
  }
}

/** Identifies a runtime and a release, also if they are reached through links. Undefined if either is missing. */
export function launchProgramIdOf({ runtime, release }: LaunchConfig): string | undefined {
  try {
    return `${realpathSync(runtime)} ${realpathSync(release)}`;
  } catch {
    return undefined;
  }
}

/** The node's command-line arguments, which follow the paths of the runtime and the release. */
export function nodeProcessArguments(nodeDir: string): string[] {
  return ['run', '--config', join(nodeDir, nodeLayout.config)];
}

export function supervisorArguments(nodeDir: string): string[] {
  return ['supervise', '--node-dir', nodeDir];
}

/** Names of variables that may hold a secret or that belong to the SSH session, which ends before the node does. */
const notInherited = /PASSWORD|PASSPHRASE|PASSWD|SECRET|TOKEN|CREDENTIAL|PRIVATE_KEY|API_KEY|^SSH_/i;

/** The environment for processes that outlive a session: everything except secrets and the session's own variables. */
export function inheritedEnvironment(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !notInherited.test(name)));
}

export interface LaunchReleaseOptions {
  readonly nodeDir: string;
  readonly arguments: readonly string[];
  /** File descriptor for standard output and error; 'ignore' when there is no log to write to. */
  readonly output: number | 'ignore';
  /** In a session of its own, so that it outlives whoever starts it. */
  readonly detached: boolean;
}

/** Starts the release of this folder with these arguments. A program that cannot be started emits 'error' on the child. */
export function launchRelease(launch: LaunchConfig, options: LaunchReleaseOptions): ChildProcess {
  return spawn(launch.runtime, [launch.release, ...options.arguments], {
    cwd: options.nodeDir,
    env: inheritedEnvironment(process.env),
    stdio: ['ignore', options.output, options.output],
    detached: options.detached,
  });
}
