import { describe, expect, test } from 'vitest';
import { createMetricsProvider } from '../../../../src/providers/index.ts';
import { counted, NOW, podNamed, podsOf, podWorld, signal } from '../pods.ts';

const APP = { kind: 'port', port: '9102', path: '/metrics' } as const;
const SELECTORS = { requests: 'r', failures: 'r{code=~"5.."}' };

const canaryOf = async (stable: string, canary: string, selectors = SELECTORS) => {
  const world = podWorld([podNamed('s-1'), podNamed('c-1', { app: 'canary' })]);
  world.pages.set('s-1', stable).set('c-1', canary);
  const source = createMetricsProvider({ prometheus: null, scrape: APP, scrapeRouter: null }, world);
  const queries = [counted(selectors), counted({ ...selectors, arm: 'canary', pods: podsOf('canary') })];
  return (await source?.sample(queries, NOW, NOW, signal))?.at(-1);
};

describe('a canary that counts under other labels than stable', () => {
  test('has no data, because none of its failures would be found', async () => {
    expect(await canaryOf('r{code="200"} 90\n', 'r{status_code="200"} 4\nr{status_code="500"} 5\n')).toMatchObject({
      kind: 'error',
      code: 'metric-invalid',
      message: "the canary's series are missing the label `code`, which `failures` filters on",
    });
  });

  test.each([
    ['it has the label and did not fail', 'r{code="200"} 90\n', 'r{code="200"} 4\n', SELECTORS],
    ['only failures have it', 'r 90\nr{code="500"} 1\n', 'r 4\n', SELECTORS],
    ['failures are all but some words', 'r{code="200"} 9\n', 'r 4\n', { ...SELECTORS, failures: 'r{code!="200"}' }],
    ['failures have a counter of their own', 'r{code="200"} 9\n', 'r 4\n', { ...SELECTORS, failures: 'f{code="5"}' }],
  ])('is read as it is where %s', async (_, stable, canary, selectors) => {
    expect(await canaryOf(stable, canary, selectors)).toMatchObject({ kind: 'counters' });
  });
});
