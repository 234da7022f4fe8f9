/** What calls need and `synod` cannot make: the files of a company's CA and of age, and a client's lock. */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { generateIdentity, identityToRecipient } from 'age-encryption';
import { Company } from '../fixtures/company-ca.ts';
import { filledIn } from './calls.ts';

/** Writes `age.key`, and in `company/` the authorities `root`, `issuing` and `clients`. Returns the public key of age. */
export async function prepareFiles(folder: string): Promise<string> {
  new Company(join(folder, 'company'))
    .make('root', { days: 4000 })
    .make('issuing', { by: 'root', days: 3000 })
    .make('clients')
    .openssl('pkcs8', '-topk8', '-in', 'issuing.key', '-out', 'locked.key', '-passout', 'pass:secret');
  const identity = await generateIdentity();
  writeFileSync(join(folder, 'age.key'), `${identity}\n`);
  return identityToRecipient(identity);
}

/** `access`: the result of `cluster access`. Returns the lock's lease. */
export async function takeLock(access: object): Promise<string> {
  const [ca, cert, key] = ['ca', 'cert', 'key'].map((name) => readFileSync(filledIn(`{tls.${name}}`, access)));
  const post = async (path: string, body: object): Promise<void> => {
    const url = new URL(`/v3/${path}`, filledIn('{endpoints.0}', access));
    const sent = request(url, { method: 'POST', ca, cert, key, agent: false }).end(JSON.stringify(body));
    const [response] = await once(sent, 'response');
    if (response.resume().statusCode !== 200) throw new Error(`${url.href} answered ${response.statusCode}`);
  };
  const lease = 0x10c4;
  await post('lease/grant', { ID: lease, TTL: 600 });
  await post('kv/put', { key: btoa(`jobs/${lease.toString(16)}`), lease });
  return lease.toString(16);
}
