/**
 * Serves the status pages, and nothing else, in plain HTTP/1.1 for probes and scrapers that have no certificate.
 * Anybody may connect, so each connection gets one answer and a few seconds.
 */
import { createServer } from 'node:http';
import { explainListenError, listenOn } from '../../../net/listen.ts';
import { PendingConnectionLimiter } from '../../../net/pending-connections.ts';
import {
  parseRequestTarget,
  MAX_HTTP1_HEADER_BYTES,
  TEXT_CONTENT_TYPE,
  NOT_FOUND_PAGE,
} from '../../transport/http/exchange.ts';
import { type StatusPageSource, StatusPages } from './status-pages.ts';
import { remoteAddressOf } from '../../../net/address.ts';
import type { ClientApiBackend } from '../../backend/backend.ts';

const CONNECTIONS = { atMost: 128, deadlineMs: 10_000 };

/** Resolves with the function that closes the listener. Rejects with ListenError. */
export async function listenForMetrics(
  node: StatusPageSource & Pick<ClientApiBackend, 'meter'>,
  { address: host, port }: { readonly address: string; readonly port: number },
): Promise<() => void> {
  const pages = new StatusPages(node);
  const server = createServer({ maxHeaderSize: MAX_HTTP1_HEADER_BYTES }, ({ method = '', url }, response) => {
    const sendWhole = (status: number, type: string, text: Buffer) =>
      response
        .writeHead(status, { 'content-type': type, 'content-length': text.length, connection: 'close' })
        .end(text);
    if (!pages.answer({ method, ...parseRequestTarget(url) }, { sendWhole, isOpen: true }))
      sendWhole(404, TEXT_CONTENT_TYPE, NOT_FOUND_PAGE);
  });
  server.maxRequestsPerSocket = 1;
  // A load balancer's check may only connect.
  server.on('connection', (socket) =>
    node.meter.needs.onMetricsConnection(remoteAddressOf(socket), node.meter.nowMs()),
  );
  const connections = new PendingConnectionLimiter(server, CONNECTIONS);
  await explainListenError({ purpose: 'metrics', host, port }, listenOn(server, { host, port }));
  return () => {
    server.close();
    connections.clear();
  };
}
