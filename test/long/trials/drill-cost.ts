/**
 * `npm run test:long -- drill-cost [--minutes 15] [--rate CALLS] [--report FILE] [--json]`: what a long drill costs the engine. `synod serve` runs it
 * on five hosts of this computer, with a fault every 20 s. The engine's process is measured from the start of the drill to
 * its report, and before that while it only watches the cluster. The simulator is a process of its own and is not counted.
 * `--rate` adds a load of so many calls a second. Then 5 % of them may fail, and the engine's CPU time and memory have no limit.
 */
import { writeFileSync } from 'node:fs';
import { cpus, loadavg } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connectToEngine } from '../../../electron/serve/engine-socket.ts';
import { startSynod } from '../../fixtures/cli/synod.ts';
import { type Client, cleanUp, ended, makeStateDir, succeeded } from '../../fixtures/engine/engine-under-test.ts';
import { followUsage } from '../../bench/console/engine-usage.ts';
import { residentBytesOf } from '../../bench/node/process-usage.ts';

const IDLE_MS = 15_000;
const MAX_CPU_PERCENT = 5;
const MAX_RESIDENT_MB = 300;

interface Trial {
  readonly minutes: number;
  readonly rate: string | undefined;
}

/** The budget sets the clients' pace, so a shorter trial keeps that of 15 minutes. */
const drillOf = ({ minutes, rate }: Trial) => `name: long
steps:
  - repeat: ${minutes}
    steps:
      - {isolate: leader, for: 5 s}
      - wait: 20 s
      - {kill: any, for: 5 s}
      - wait: 20 s
      - {slow disk: follower, delay: 200 ms, for: 10 s}
      - wait: 20 s
budget: ${Math.max(minutes, 15) + 2} min
${rate === undefined ? '' : `load: {rate: ${rate}}\nexpect: {errors: 5 %}`}
`;

export async function benchDrill(args: readonly string[]): Promise<void> {
  const options = {
    minutes: { type: 'string', default: '15' },
    rate: { type: 'string' },
    report: { type: 'string' },
    json: { type: 'boolean' },
  } as const;
  const { values } = parseArgs({ args: [...args], options });
  const stateDir = makeStateDir();
  const serving = startSynod(['--state', stateDir, '--json', 'serve']);
  try {
    await serving.firstObject;
    const engine = await connectToEngine(stateDir);
    if (engine === null || serving.process.pid === undefined) throw new Error(`no engine runs: ${serving.said()}`);
    const { figures, html } = await measure(engine.client, serving.process.pid, {
      minutes: Number(values.minutes),
      rate: values.rate,
    });
    if (values.report !== undefined) writeFileSync(values.report, html);
    const lines = Object.entries(figures).map(([name, value]) => `${name.padEnd(24)} ${String(value)}`);
    process.stdout.write(`${values.json ? JSON.stringify(figures) : lines.join('\n')}\n`);
    const isCostly = figures.cpuPercent >= MAX_CPU_PERCENT || figures.residentMbMost >= MAX_RESIDENT_MB;
    if (figures.verdict !== 'pass' || (!values.rate && isCostly)) process.exitCode = 1;
  } finally {
    serving.process.kill();
    await serving.exited;
    await cleanUp(stateDir);
  }
}

async function measure(client: Client, pid: number, trial: Trial) {
  const { clusterId } = await succeeded(client, (await client.lab.createTrialCluster({ nodes: 5 })).operationId);
  const watching = followUsage(pid);
  await delay(IDLE_MS);
  const idle = watching.end();
  const megabytes = (bytes: number) => Math.round(bytes / 1e6);
  const residentMbByMinute = [megabytes(residentBytesOf(pid))];
  const order = {
    clusterId: clusterId ?? '',
    text: drillOf(trial),
    source: 'the drill',
    seed: 1,
    mayStopWrites: false,
  };
  const started = await client.drills.run(order);
  const drilling = followUsage(pid);
  const weighing = setInterval(() => residentMbByMinute.push(megabytes(residentBytesOf(pid))), 60_000);
  await ended(client, started.operationId);
  clearInterval(weighing);
  const used = drilling.end();
  const { verdict, summary, figures: seen } = await client.drills.report(started);
  const { html } = await client.drills.page(started);
  const figures = {
    machine: `${cpus().length} × ${cpus()[0]?.model}, load ${loadavg()[0]}`,
    minutes: trial.minutes,
    verdict,
    summary,
    callsPerSecond: Math.round(seen.operations / seen.seconds.length),
    failedCalls: seen.errors,
    commonestError: seen.errorKinds[0]?.text ?? null,
    p50Ms: seen.p50Ms,
    p99Ms: seen.p99Ms,
    cpuPercent: Number(used.cpuPercent.toFixed(1)),
    cpuPercentWithoutDrill: Number(idle.cpuPercent.toFixed(1)),
    residentMbMost: megabytes(used.residentBytes),
    residentMbByMinute,
    reportKb: Math.round(html.length / 1000),
  };
  return { figures, html };
}
