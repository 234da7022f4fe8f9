/** Connects a browser to another program's engine, and relays messages without parsing them. */
import type { WebSocket } from 'ws';
import type { CallContext } from '../engine/state/computer/person.ts';
import { openEngineWebSocket } from './engine-socket.ts';

/** The engine learns the person only once, so the connection ends when they leave or get another role. */
export function relayToEngine(browser: WebSocket, stateDir: string, person: CallContext['person']): void {
  browser.on('error', () => browser.terminate());
  const introduced = person();
  if (introduced === null) return browser.terminate();
  const hasChanged = () => person()?.role !== introduced.role;
  const dialed = openEngineWebSocket(stateDir, introduced).catch(() => null);
  browser.on('message', (data, binary) => {
    if (hasChanged()) browser.terminate();
    else void dialed.then((engine) => engine?.send(data, { binary }));
  });
  browser.on('close', () => void dialed.then((engine) => engine?.terminate()));
  void dialed.then((engine) => {
    if (engine === null) return browser.terminate();
    engine.on('close', () => browser.terminate());
    engine.on('message', (data, binary) => {
      if (hasChanged()) return browser.terminate();
      // The engine's streams wait for a slow browser, as they do without a relay.
      engine.pause();
      browser.send(data, { binary }, () => engine.resume());
    });
  });
}
