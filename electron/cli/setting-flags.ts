/** The option of each cluster setting. */
import type { SettingName } from '../contract/settings.ts';

export const settingFlags = {
  autoCompaction: '--auto-compaction <rule>',
  quotaBytes: '--quota <size>',
  watchProgressMs: '--watch-progress <time>',
  listenMetrics: '--listen-metrics <port>',
  maxTxnOps: '--max-txn-ops <number>',
  maxRequestBytes: '--max-request-bytes <size>',
  maxConnections: '--max-connections <number>',
  backupEveryMs: '--backup-every <time>',
  recordChanges: '--record-changes <on|off>',
  leaderSite: '--leader-site <site>',
  tlsSans: '--tls-san <names>',
} as const satisfies Record<SettingName, string>;
