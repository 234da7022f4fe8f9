import { on } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
// The lines of the manual come here.

async function retried(call) {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      process.stderr.write(`${String(error)}\n`);
      await pause(200);
    }
  }
}

const lock = await client.lock('lock').ttl(120).acquire();
const orders = on(await client.watch().key('order').create(), 'put');
process.stdout.write('has the lock\n');
for await (const [{ value }] of orders) {
  const serve = client.put(`served/${value}`).value('yes');
  await retried(() => client.if('lock', 'Create', '==', 0).else(serve).commit());
  process.stdout.write(`served ${value}\n`);
  if (value.toString() === 'last') break;
}
const ID = await lock.leaseId();
await retried(() => client.leaseClient.leaseRevoke({ ID }));
process.stdout.write('released the lock\n');
