import { expect, test } from 'vitest';
import type { InitInputValues } from '../../../../../src/front-ends/cli/init/files.ts';
import { chooseWatchdogDefaults } from '../../../../../src/front-ends/cli/init/watchdog.ts';

test('on OpenShift, init turns the watchdog on only if a flag asks for it', async () => {
  const openShift = { discover: async () => ({ kind: 'ok', value: [['security.openshift.io/v1']] }) as const };
  const choose = (flags: InitInputValues) => chooseWatchdogDefaults(flags, openShift, new AbortController().signal);

  expect(await choose({})).toBeNull();
  expect(await choose({ 'watchdog-service-account': 'canary-watchdog' })).toHaveProperty('watchdog-image');
});
