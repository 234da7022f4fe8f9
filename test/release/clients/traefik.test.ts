/** Traefik takes its routes from a cluster, and follows their changes after the leader is killed. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'vitest';
import { freePorts } from '../../fixtures/free-ports.ts';
import { until } from '../../fixtures/until.ts';
import { openSite, skipWithout, WAIT_MS } from './client-site.ts';

test('Traefik picks up changes to the routes that it reads from a cluster, also after the leader is killed', {
  timeout: 300_000,
}, async (context) => {
  skipWithout('traefik', context);
  const site = await openSite(context);
  const [front, back] = await freePorts(2);
  const shop = createServer((request, response) => response.end(`shop ${request.url}`)).listen(back, '127.0.0.1');
  context.onTestFinished(() => void shop.close());
  await once(shop, 'listening');
  const answers = (path: string, text: string) =>
    until(
      `"${text}" at ${path}`,
      async () => (await (await fetch(`http://127.0.0.1:${front}${path}`)).text()).startsWith(text),
      WAIT_MS,
    );

  await site.put('traefik/http/services/shop/loadbalancer/servers/0/url', `http://127.0.0.1:${back}`);
  await site.put('traefik/http/routers/shop/service', 'shop');
  await site.put('traefik/http/routers/shop/rule', 'Path(`/old`)');
  const offline = '--global.checkNewVersion=false --global.sendAnonymousUsage=false';
  site.start(`${site.lines('Traefik')} ${offline} --entryPoints.web.address=127.0.0.1:${front}`);
  await answers('/old', 'shop /old');
  await site.killLeader();
  await site.put('traefik/http/routers/shop/rule', 'Path(`/new`)');
  await answers('/new', 'shop /new');
  await answers('/old', '404');
});
