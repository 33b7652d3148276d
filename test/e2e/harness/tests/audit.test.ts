import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readAuditEvents } from '../audit.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'canary-rollout-audit-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const buildAuditLine = (auditID: string, username: string, second: number): string =>
  JSON.stringify({
    auditID,
    verb: 'get',
    requestURI: `/api/${auditID}`,
    user: { username },
    requestReceivedTimestamp: `2026-01-01T00:00:0${second}Z`,
  });

test("reads one user's audit events in order, without duplicates or a half-written last line", () => {
  const file = join(folder, 'audit.log');
  const lines = [
    buildAuditLine('b', 'anna', 2),
    buildAuditLine('x', 'bert', 1),
    buildAuditLine('a', 'anna', 1),
    buildAuditLine('b', 'anna', 2),
  ];
  writeFileSync(file, `${lines.join('\n')}\n${buildAuditLine('c', 'anna', 3).slice(0, -5)}`);

  expect(readAuditEvents(file, 'anna').map(({ auditID }) => auditID)).toEqual(['a', 'b']);
  expect(readAuditEvents(file, 'ann')).toEqual([]);
});
