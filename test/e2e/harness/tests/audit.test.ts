import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { auditOf } from '../audit.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'canary-rollout-audit-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const line = (auditID: string, username: string, second: number): string =>
  JSON.stringify({
    auditID,
    verb: 'get',
    requestURI: `/api/${auditID}`,
    user: { username },
    requestReceivedTimestamp: `2026-01-01T00:00:0${second}Z`,
  });

test('the requests of one user are found, each once and in order, without the one that is being written', () => {
  const file = join(folder, 'audit.log');
  const lines = [line('b', 'anna', 2), line('x', 'bert', 1), line('a', 'anna', 1), line('b', 'anna', 2)];
  writeFileSync(file, `${lines.join('\n')}\n${line('c', 'anna', 3).slice(0, -5)}`);

  expect(auditOf(file, 'anna').map(({ auditID }) => auditID)).toEqual(['a', 'b']);
  expect(auditOf(file, 'ann')).toEqual([]);
});
