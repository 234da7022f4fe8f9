/**
 * The connection to the engine: a MessagePort from the desktop shell, or a WebSocket to the server that served the
 * page. A lost connection is retried with growing delays. Subscriptions (live/follow.ts) then resume by themselves.
 * Meanwhile the screen keeps showing the last known data, marked as such.
 */
import { type ClientContext, type ClientLink, createORPCClient } from '@orpc/client';
import { RPCLink as PortLink } from '@orpc/client/message-port';
import { RPCLink as SocketLink } from '@orpc/client/websocket';
import type { ContractRouterClient } from '@orpc/contract';
import type { Contract } from '../../electron/contract/contract.ts';
import { RPC_SUBPROTOCOL } from '../../electron/shared/browser-session.ts';
import { desktopBridge } from './desktop.ts';
import { reloadIfSessionEnded, sessionSecret } from './session.ts';
import { createStore, useStore } from './store.ts';

export type EngineClient = ContractRouterClient<Contract>;

type Link = ClientLink<ClientContext>;

export interface EngineConnection {
  /** `silent`: connected, but the engine sends nothing. It may hang. */
  readonly state: 'connecting' | 'online' | 'silent' | 'lost';
  readonly client: EngineClient | null;
  /** When the current state began. For `silent`: when the engine last sent something. */
  readonly sinceUnixMs: number;
  /** When the next connection attempt starts. null: none is scheduled. */
  readonly retryAtUnixMs: number | null;
}

const NO_CONNECTION = 'The request was not sent because the console is not connected to its engine.';
const FIRST_RETRY_MS = 250;
const SLOWEST_RETRY_MS = 8_000;
/** If the next snapshot of the fleet is this late, the state of the fleet counts as unknown. */
const SILENT_AFTER_MS = 1_500;
/** A socket that receives no message for this long is replaced. It leaves time for a large message on a slow line. */
const DEAD_AFTER_MS = 120_000;

export const engineConnectionStore = createStore<EngineConnection>({
  state: 'connecting',
  client: null,
  sinceUnixMs: Date.now(),
  retryAtUnixMs: null,
});

/** Whether the engine is connected and its snapshots arrive in time. */
export function useEngineConnected(): boolean {
  return useStore(engineConnectionStore, (link) => link.state === 'online');
}

/** Connects, and reconnects when the connection is lost. Called once. */
export function keepEngineConnected(): void {
  window.addEventListener('message', (event) => {
    const port = event.ports[0];
    if (event.source === window && event.data === 'synod:port' && port !== undefined) usePort(port);
  });
  if (desktopBridge === null) openSocket(0);
}

/** Called for each snapshot from the engine. `nextInMs`: when the next one is due. */
export function recordEngineHeartbeat(nextInMs = 1000): void {
  const sinceUnixMs = Date.now();
  const become = (state: 'online' | 'silent') => {
    const link = engineConnectionStore.get();
    if (link.client !== null && link.state !== state) engineConnectionStore.set({ ...link, state, sinceUnixMs });
  };
  become('online');
  clearTimeout(silence);
  // Check the clock instead of trusting the timer, because the notice measures the silence with the same clock.
  const judgeSilence = () => {
    const leftMs = sinceUnixMs + nextInMs + SILENT_AFTER_MS - Date.now();
    if (leftMs > 0) silence = setTimeout(judgeSilence, leftMs);
    else become('silent');
  };
  judgeSilence();
}

/** Starts the next connection attempt now. */
export function reconnectNow(): void {
  retryNow?.();
}

/** The client for calls to the engine. Throws if there is no connection. */
export function engineClient(): EngineClient {
  const { client } = engineConnectionStore.get();
  if (client === null) throw new Error(NO_CONNECTION);
  return client;
}

/** The transport for the calls of `engine()`. Throws if there is no connection. */
export function engineLink(): Link {
  if (currentLink === null) throw new Error(NO_CONNECTION);
  return currentLink;
}

let currentLink: Link | null = null;
let retryNow: (() => void) | null = null;
let silence: ReturnType<typeof setTimeout> | undefined;

function usePort(port: MessagePort): void {
  // Registered before the link's listener, so that the connection is marked as lost before any call fails.
  port.addEventListener('close', () => {
    if (currentLink === link) lost(null);
  });
  const link = new PortLink({ port });
  port.start();
  online(link);
}

function openSocket(attempt: number): void {
  retryNow = null;
  const url = new URL('/rpc', location.href);
  url.protocol = url.protocol === 'https:' ? 'wss:' : 'ws:';
  url.hash = '';
  const socket = new WebSocket(url, [RPC_SUBPROTOCOL, sessionSecret()].filter(Boolean));
  const listening = new AbortController();
  let opened = false;
  let patience: ReturnType<typeof setTimeout> | undefined;
  const retry = () => {
    listening.abort();
    clearTimeout(patience);
    const next = opened ? 0 : attempt + 1;
    const delayMs = Math.min(SLOWEST_RETRY_MS, FIRST_RETRY_MS * 2 ** next);
    lost(Date.now() + delayMs);
    if (!opened) void reloadIfSessionEnded();
    const timer = setTimeout(() => openSocket(next), delayMs);
    retryNow = () => {
      clearTimeout(timer);
      openSocket(0);
    };
  };
  // If the server's computer loses power, nothing closes the socket, and its own closing waits for an answer.
  const giveUp = () => {
    socket.close();
    socket.dispatchEvent(new Event('close'));
  };
  const renewPatience = () => {
    clearTimeout(patience);
    patience = setTimeout(giveUp, DEAD_AFTER_MS);
  };
  const { signal } = listening;
  renewPatience();
  socket.addEventListener('message', renewPatience, { signal });
  socket.addEventListener('close', retry, { signal });
  socket.addEventListener(
    'open',
    () => {
      opened = true;
      online(new SocketLink({ websocket: socket }));
    },
    { signal },
  );
}

function online(link: Link): void {
  const client = createORPCClient<EngineClient>(link);
  currentLink = link;
  recordEngineHeartbeat();
  engineConnectionStore.set({ state: 'online', client, sinceUnixMs: Date.now(), retryAtUnixMs: null });
}

function lost(retryAtUnixMs: number | null): void {
  const before = engineConnectionStore.get();
  currentLink = null;
  const sinceUnixMs = before.state === 'lost' ? before.sinceUnixMs : Date.now();
  engineConnectionStore.set({ state: 'lost', client: null, sinceUnixMs, retryAtUnixMs });
}
