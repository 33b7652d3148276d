import { expect, test } from 'vitest';
import { runAppScenario } from '../../sandbox/app/release.ts';

// test/unit/core/analysis/ has tables for the path in a probe's command, and for the probes inferred from history.
test('does not analyse a service whose only requests are exec probes', async () => {
  const { run } = await runAppScenario(
    { name: 'exec probes', expect: 'limit', exporter: 'express', probeCommand: ['/app/healthcheck.sh'], rps: 0 },
    2,
  );

  expect(run.outputs['reason-code']).toBe('metric-no-data');
});
