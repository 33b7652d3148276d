import { setTimeout as sleep } from 'node:timers/promises';

const COLUMNS = 'NAME:.metadata.name,TYPES:.status.conditions[*].type,STATUSES:.status.conditions[*].status';
const TIMEOUT_MS = 60_000;

const isEstablished = (row: string): boolean => {
  const [, types = '', statuses = ''] = row.split(/\s+/);
  return statuses.split(',')[types.split(',').indexOf('Established')] === 'True';
};

/** Waits until every CRD is established. `kubectl wait` fails on a new one whose conditions are still null. */
export const waitForCrds = async (kubectl: (args: readonly string[]) => Promise<string>): Promise<void> => {
  const giveUpAt = Date.now() + TIMEOUT_MS;
  for (;;) {
    const table = await kubectl(['get', 'crd', '--no-headers', `--output=custom-columns=${COLUMNS}`]);
    const pending = table
      .trim()
      .split('\n')
      .filter((row) => !isEstablished(row));
    if (pending.length === 0) return;
    if (Date.now() >= giveUpAt) throw new Error(`CRDs that are not established:\n${pending.join('\n')}`);
    await sleep(500);
  }
};
