/**
 * Records changes of the host's firewall. Only root may see them, so a helper unit runs `nft monitor` while the node is
 * connected to its socket. Both wait for the kernel, and use no CPU until a rule changes.
 */
import { connect } from 'node:net';
import { firewallChangeOf } from '../../shared/formats/firewall-rules.ts';
import type { FlightRecorder } from '../recorder/recorder.ts';

/** The lines of one command arrive within this time. */
const BATCH_MS = 200;
const MAX_BATCH_CHARACTERS = 1 << 18;
/** The helper ends at once on a host without nft, so the pause doubles each time. */
const FIRST_PAUSE_MS = 10_000;
const MAX_PAUSE_MS = 6 * 3_600_000;
/** Programs such as kube-proxy rewrite their rules all the time, and following them is not free. */
const FLOOD_PAUSE_MS = 300_000;

/** Runs until the process ends. */
export function followFirewall(
  recorder: Pick<FlightRecorder, 'change'>,
  address: string,
  pauseMs = FIRST_PAUSE_MS,
): void {
  let [text, nextPauseMs] = ['', pauseMs];
  const socket = connect(address).unref().setEncoding('utf8');
  const endBatch = () => {
    const change = firewallChangeOf(text.split('\n'));
    text = '';
    if (change === null || recorder.change(change, BATCH_MS)) return;
    nextPauseMs = FLOOD_PAUSE_MS;
    socket.destroy();
  };
  socket.on('data', (chunk: string) => {
    if (text === '') setTimeout(endBatch, BATCH_MS).unref();
    if (text.length < MAX_BATCH_CHARACTERS) text += chunk;
  });
  socket.on('error', () => undefined);
  socket.on('close', () => {
    const again = () => followFirewall(recorder, address, Math.min(2 * pauseMs, MAX_PAUSE_MS));
    setTimeout(again, nextPauseMs).unref();
  });
}
