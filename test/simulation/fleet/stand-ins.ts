/** What a console would ask of its own computer, answered without real time, and without repeating costly work. */
import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import { loadX509 } from '../../../electron/engine/certificates/certificates.ts';
import { build } from '../../../electron/engine/provision/salvage/salvage.ts';
import { remembered } from './node/certificates.ts';
import * as salvage from './node/salvage.ts';
import { stayInside } from './stay-inside.ts';
import { swap } from './virtual/swap.ts';
import { inWorld } from './virtual/virtual-time.ts';

/** They last as long as the thread. */
export async function installStandIns(): Promise<void> {
  // Virtual time would run on while a module is loaded, or a program runs.
  const x509 = await loadX509();
  swap(loadX509, () => async () => x509);
  swap(build, () => (_parts, order) => salvage.build(order));
  // A console reconnects when its addresses change.
  os.networkInterfaces = () => ({});
  // An unhandled rejection fails the seed.
  stayInside((attempt) => inWorld(() => void Promise.reject(attempt)));
  rememberParsedKeys();
  rememberStatements();
  syncBuiltinESMExports();
}

function rememberParsedKeys(): void {
  const { X509Certificate, createPrivateKey } = crypto;
  const certificateOf = remembered((pem) => new X509Certificate(pem));
  const keyOf = remembered((pem) => createPrivateKey(pem));
  crypto.X509Certificate = new Proxy(X509Certificate, {
    construct: (_, [given]) => (typeof given === 'string' ? certificateOf(given) : new X509Certificate(given)),
  });
  crypto.createPrivateKey = (given) => (typeof given === 'string' ? keyOf(given) : createPrivateKey(given));
}

function rememberStatements(): void {
  const known = new WeakMap<DatabaseSync, Map<string, StatementSync>>();
  const prepare = Reflect.get(DatabaseSync.prototype, 'prepare');
  DatabaseSync.prototype.prepare = function (sql) {
    const statements = known.get(this) ?? new Map<string, StatementSync>();
    const statement = statements.get(sql) ?? prepare.call(this, sql);
    known.set(this, statements.set(sql, statement));
    return statement;
  };
}
