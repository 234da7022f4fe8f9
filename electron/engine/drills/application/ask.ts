/** Runs one attempt of a probe. The result is `unknown` if the route to the application (SSH or Prometheus) fails. */
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { connect } from 'node:net';
import { formatDuration } from '../../../../cluster-node/shared/contract/common/wording.ts';
import { sh } from '../../hosts/ssh/basics/shell-command.ts';
import type { CommandExecutor } from '../../hosts/ssh/elevation.ts';
import { PrometheusServer } from '../../monitoring/telemetry/prometheus/server.ts';
import { runLocalScript, type LocalScriptResult } from '../../state/computer/run-script.ts';
import type { AppProbe, AppProbeRequestOf } from '../file/app-probes.ts';
import type { AppProbeAnswer } from './answer-log.ts';

const MAX_ANSWER_LENGTH = 1 << 20;
/** Extra time for SSH, in addition to the command's timeout. */
const SSH_MS = 5000;
/** The exit code of `timeout`. */
const TIMED_OUT = 124;

export interface AppProbeDeps {
  readonly folder: string;
  readonly prometheusUrl: string | null;
  readonly connectTo: (host: string, signal: AbortSignal) => Promise<CommandExecutor>;
}

interface Attempt extends AppProbeDeps {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

const GOOD: AppProbeAnswer = { state: 'good', detail: '' };
const bad = (detail: string): AppProbeAnswer => ({ state: 'bad', detail });
const tooLate = (ms: number) => `no response within ${formatDuration(ms)}`;

/** Never rejects. */
export async function runAppProbe(
  { question, timeoutMs }: AppProbe,
  deps: AppProbeDeps,
  stopped: AbortSignal,
): Promise<AppProbeAnswer> {
  const host = question.kind === 'run' ? question.host : null;
  const limitMs = host === null ? timeoutMs : timeoutMs + SSH_MS;
  const timeout = AbortSignal.timeout(Math.ceil(limitMs));
  const attempt = { ...deps, timeoutMs, signal: AbortSignal.any([stopped, timeout]) };
  try {
    switch (question.kind) {
      case 'http':
        return await askHttp(question, attempt);
      case 'tcp':
        return await askTcp(question, attempt);
      case 'run':
        return await askCommand(question, attempt);
      case 'promql':
        return await askPrometheus(question, attempt);
    }
  } catch (error) {
    const why = timeout.aborted ? tooLate(limitMs) : reasonOf(error);
    if (host !== null) return { state: 'unknown', detail: `SSH to ${host}: ${why}` };
    const isOfRoute = question.kind === 'promql' || (question.kind === 'run' && !timeout.aborted);
    return { state: isOfRoute ? 'unknown' : 'bad', detail: why };
  }
}

/** A name with several addresses fails with one error for each. */
function reasonOf(error: unknown): string {
  if (error instanceof AggregateError) return error.errors.map(reasonOf).join('; ');
  return error instanceof Error ? error.message : String(error);
}

/** Each attempt connects anew, because an old connection may outlive a listener that is gone. */
async function askHttp(
  { url, status, contains }: AppProbeRequestOf<'http'>,
  { signal }: Attempt,
): Promise<AppProbeAnswer> {
  const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
    (url.startsWith('https:') ? https : http).get(url, { agent: false, signal }, resolve).on('error', reject);
  });
  try {
    const { statusCode = 0 } = response;
    if (status === null ? Math.floor(statusCode / 100) !== 2 : statusCode !== status)
      return bad(`status ${statusCode}`);
    let body = '';
    for await (const part of response.setEncoding('utf8')) {
      body += part;
      if (body.length >= MAX_ANSWER_LENGTH) break;
    }
    return judgeContent(body, contains);
  } finally {
    response.destroy();
  }
}

async function askTcp({ address, port }: AppProbeRequestOf<'tcp'>, { signal }: Attempt): Promise<AppProbeAnswer> {
  const socket = connect({ host: address, port });
  await once(socket, 'connect', { signal }).finally(() => socket.destroy());
  return GOOD;
}

async function askCommand(question: AppProbeRequestOf<'run'>, attempt: Attempt): Promise<AppProbeAnswer> {
  const { command, host } = question;
  const { exitCode, stdout, stderr } = await (host === null
    ? runLocalScript(command, { ...attempt, maxLength: MAX_ANSWER_LENGTH })
    : runOn(host, command, attempt));
  if (exitCode === question.exitCode) return judgeContent(stdout, question.contains);
  if (host !== null && exitCode === TIMED_OUT) return bad(tooLate(attempt.timeoutMs));
  const [said] = stderr.trim().split(/\r?\n/);
  return bad(`${exitCode === null ? 'terminated by a signal' : `exit code ${exitCode}`}${said ? `: ${said}` : ''}`);
}

/** The host enforces the timeout even if the console dies. The exit code is printed to distinguish it from SSH's. */
async function runOn(
  host: string,
  command: string,
  { connectTo, timeoutMs, signal }: Attempt,
): Promise<LocalScriptResult> {
  const script = sh`timeout -k 1 ${timeoutMs / 1000} /bin/sh -c ${command}; printf ' %s' $?`;
  const { stdout, stderr } = await (await connectTo(host, signal)).exec(script, {
    signal,
    timeoutMs: timeoutMs + SSH_MS,
  });
  const end = stdout.lastIndexOf(' ');
  return { exitCode: Number.parseInt(stdout.slice(end), 10), stdout: stdout.slice(0, end), stderr };
}

async function askPrometheus(
  { expression, server, atLeast, atMost }: AppProbeRequestOf<'promql'>,
  { prometheusUrl, signal }: Attempt,
): Promise<AppProbeAnswer> {
  const url = server ?? prometheusUrl;
  if (url === null) throw new Error('no Prometheus server is set');
  const values = await new PrometheusServer(url, signal).now(expression);
  const outside = values.find((value) => value < atLeast || value > atMost);
  if (outside !== undefined) return bad(`the value is ${outside}`);
  return values.length === 0 || values.some(Number.isNaN)
    ? { state: 'unknown', detail: 'the query returned no value' }
    : GOOD;
}

function judgeContent(content: string, wanted: string | null): AppProbeAnswer {
  return wanted === null || content.includes(wanted) ? GOOD : bad(`the response does not contain "${wanted}"`);
}
