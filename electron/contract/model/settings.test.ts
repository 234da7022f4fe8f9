import { expect, test } from 'vitest';
import { applySettingsChange, newClusterSettings, parseSetting, settingTexts } from './settings.ts';

test.for([
  ['autoCompaction', 'periodic:90m', { mode: 'periodic', retentionMs: 5_400_000 }, 'periodic:90m'],
  ['autoCompaction', ' 24 h\r', { mode: 'periodic', retentionMs: 86_400_000 }, 'periodic:1d'],
  ['autoCompaction', 'revision:1000', { mode: 'revision', revisions: 1000 }, 'revision:1000'],
  ['autoCompaction', 'Off', null, 'off'],
  ['quotaBytes', '1.5 GiB', 1_610_612_736, '1536MiB'],
  ['quotaBytes', '8589934592', 8_589_934_592, '8GiB'],
  ['quotaBytes', '2gb', 2e9, '2GB'],
  ['quotaBytes', '2G', 2 ** 31, '2GiB'],
  ['quotaBytes', 'auto', null, 'auto'],
  ['watchProgressMs', '5s', 5000, '5s'],
  ['watchProgressMs', '1m30s', 90_000, '90s'],
  ['watchProgressMs', '600s', null, '10m'],
  ['listenMetrics', '2381', { port: 2381 }, '2381'],
  ['listenMetrics', 'http://127.0.0.1:2381', { address: '127.0.0.1', port: 2381 }, '127.0.0.1:2381'],
  ['listenMetrics', '[::]:2381', { address: '::', port: 2381 }, '[::]:2381'],
  ['maxTxnOps', '1024', 1024, '1024'],
  ['maxTxnOps', '128', null, '128'],
  ['maxRequestBytes', '10485760', 10 * 2 ** 20, '10MiB'],
  ['maxRequestBytes', '1.5 MiB', null, '1536KiB'],
  ['maxConnections', '10000', 10_000, '10000'],
  ['backupEveryMs', '90 min', 5_400_000, '90m'],
  ['backupEveryMs', 'off', null, 'off'],
  ['leaderSite', 'Site=AM', 'am', 'am'],
  ['leaderSite', 'off', null, 'off'],
  [
    'tlsSans',
    'LB.example.COM., [fd00::1] *.a.example 10.0.0.9',
    ['*.a.example', '10.0.0.9', 'fd00::1', 'lb.example.com'],
    '*.a.example,10.0.0.9,fd00::1,lb.example.com',
  ],
  ['tlsSans', 'none', null, 'none'],
] as const)('the setting %s parses %j, and parses its own formatted value', ([name, text, value, shown]) => {
  const change = parseSetting(name, text);
  expect(change).toStrictEqual({ [name]: value });
  expect(settingTexts[name].show(applySettingsChange({}, typeof change === 'string' ? {} : change))).toBe(shown);
  expect(parseSetting(name, shown)).toStrictEqual(change);
});

test.for([
  ['periodic:90m', 'keep 90m'],
  ['revision:1000', 'keep 1000 revisions'],
  ['off', 'off'],
] as const)('the compaction rule %s is shown as %j in a form, and parses back from that', ([rule, plain]) => {
  const change = parseSetting('autoCompaction', rule);
  const settings = applySettingsChange({}, typeof change === 'string' ? {} : change);
  expect(settingTexts.autoCompaction.showPlain?.(settings)).toBe(plain);
  expect(parseSetting('autoCompaction', plain)).toStrictEqual(change);
});

test.for([
  ['autoCompaction', ['', '1000', 'periodic', 'periodic:0s', 'revision:0', 'revision:1h', '366d']],
  ['quotaBytes', ['2', '-1GiB', '1,5GiB', '1constructor', '9'.repeat(30)]],
  ['watchProgressMs', ['5', '1ms', '25d']],
  ['listenMetrics', ['80', '65536', '192.0.2.1:2381', 'https://127.0.0.1:2381']],
  ['maxTxnOps', ['', '127', '65537', '1e3', '0x100']],
  ['maxRequestBytes', ['1500', '11MiB', 'off']],
  ['maxConnections', ['0', '60001', '100.5']],
  ['backupEveryMs', ['59s', '8d', '6', '']],
  ['leaderSite', ['', 'a,b', 'rack=r1']],
  [
    'tlsSans',
    ['', 'lb:2379', 'https://lb', '10.0.0.256', '010.0.0.1', '*.com', 'a.*.b', 'a..b', '-a', 'none,lb', 'büro.example'],
  ],
] as const)('the setting %s refuses ambiguous, malformed and out-of-range values', ([name, texts]) => {
  expect(texts.filter((text) => typeof parseSetting(name, text) !== 'string')).toEqual([]);
});

test('the error for an invalid value of a cluster setting names the cause, or else the accepted values', () => {
  expect(parseSetting('autoCompaction', '2 months')).toContain('months and years differ in length');
  expect(parseSetting('autoCompaction', 'Periodic:1M')).toContain('months or minutes');
  expect(parseSetting('quotaBytes', '16M')).toEqual({ quotaBytes: 16 * 2 ** 20 });
  expect(parseSetting('quotaBytes', '2 Gbit')).toContain('"gbit" is not a size unit');
  expect(parseSetting('quotaBytes', '2M')).toContain('at least 8MiB');
});

test('a change of cluster settings keeps the settings that it does not name', () => {
  const settings = applySettingsChange(newClusterSettings, { quotaBytes: 2e9, autoCompaction: undefined });
  expect(settings).toStrictEqual({ ...newClusterSettings, quotaBytes: 2e9 });
  expect(applySettingsChange(settings, { autoCompaction: null })).toStrictEqual({
    quotaBytes: 2e9,
    backupEveryMs: 21_600_000,
    recordChanges: true,
  });
});
