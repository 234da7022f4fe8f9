/** Connects a browser to another program's engine, and relays messages without parsing them. */
import type { WebSocket } from 'ws';
import { openEngineWebSocket } from './engine-socket.ts';

export function relayToEngine(browser: WebSocket, stateDir: string): void {
  const dialed = openEngineWebSocket(stateDir).catch(() => null);
  browser.on('error', () => browser.terminate());
  browser.on('message', (data, binary) => void dialed.then((engine) => engine?.send(data, { binary })));
  browser.on('close', () => void dialed.then((engine) => engine?.terminate()));
  void dialed.then((engine) => {
    if (engine === null) return browser.terminate();
    engine.on('close', () => browser.terminate());
    engine.on('message', (data, binary) => {
      // The engine's streams wait for a slow browser, as they do without a relay.
      engine.pause();
      browser.send(data, { binary }, () => engine.resume());
    });
  });
}
