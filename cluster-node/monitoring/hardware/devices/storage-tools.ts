/** Runs the programs of contract/host/storage-tools.ts in one persistent shell: each fork pauses a large node. */
import { spawn } from 'node:child_process';
import { connect, type Socket } from 'node:net';
import {
  STORAGE_TOOL_END_MARKER,
  STORAGE_TOOLS_SCRIPT,
  STORAGE_SOCKET_VARIABLE,
  type StorageTool,
} from '../../../shared/contract/host/storage-tools.ts';

/** Empty: the tool is missing, may not be run or hangs. Never rejects. */
export type RunStorageTool = (tool: StorageTool) => Promise<string>;

const ANSWER_MS = 10_000;
const MAX_CHARACTERS = 1 << 20;

/** The shell starts at the first query. While a tool hangs, no other tool is started. */
export function createStorageToolRunner(open = openShell): RunStorageTool {
  let shell: Socket | null = null;
  let text = '';
  let waiting: ((answer: string) => void) | null = null;
  const finish = (answer: string) => {
    waiting?.(answer);
    [waiting, text] = [null, ''];
  };
  const start = () => {
    const socket = open().unref().setEncoding('utf8');
    socket.on('data', (chunk: string) => {
      text += chunk;
      if (text.endsWith(`${STORAGE_TOOL_END_MARKER}\n`)) finish(text.slice(0, -STORAGE_TOOL_END_MARKER.length - 1));
      else if (text.length > MAX_CHARACTERS) socket.destroy();
    });
    socket.on('error', () => undefined);
    return socket.on('close', () => {
      shell = null;
      finish('');
    });
  };
  return (tool) =>
    new Promise<string>((resolve) => {
      if (waiting !== null) return resolve('');
      (shell ??= start()).write(`${tool}\n`);
      waiting = resolve;
      setTimeout(resolve, ANSWER_MS, '').unref();
    }).catch(() => '');
}

function openShell(): Socket {
  const path = process.env[STORAGE_SOCKET_VARIABLE];
  if (path) return connect(path);
  const child = spawn('/bin/sh', ['-c', `exec <&3 >&3 3>&-; ${STORAGE_TOOLS_SCRIPT}`], {
    stdio: ['ignore', 'ignore', 'ignore', 'pipe'],
  });
  child.on('error', () => undefined).unref();
  return child.stdio[3] as Socket;
}
