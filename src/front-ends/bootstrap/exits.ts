// Hides secrets where text leaves the commands: in the log, the reporters, the saved state and the outcome. The text is
// masked before any report is rendered, escaped or shortened, and no code that produces text has to mask it.

import type { ConnectedCluster } from '../../adapters/cluster/cluster.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import type { StateStore } from '../../base/ports/state-store.ts';
import { isRecord } from '../../base/util/shape.ts';
import type { SecretMasker } from '../../config/secrets/masker.ts';
import { listInputSecrets, selectSecretsForSubstringMasking } from '../../config/secrets/secrets.ts';
import type { Invocation } from './invocation.ts';

/** Wraps every function of an exit, also in nested objects, so that a function that is added later is covered too. */
export const withMaskedArguments = <Exit extends object>(exit: Exit, secrets: SecretMasker): Exit => {
  const wrap = (member: unknown): unknown => {
    if (typeof member === 'function') return (...values: unknown[]) => member(...values.map(secrets.hide));
    return isRecord(member) ? withMaskedArguments(member, secrets) : member;
  };
  return Object.fromEntries(Object.entries(exit).map(([name, member]) => [name, wrap(member)])) as Exit;
};

/** Registers the secrets in a front end's inputs, and those that it is later asked to mask, and masks its log. */
export const withMaskedLog = <Run extends Invocation>(run: Run): Run => {
  const { secrets, inputs, env } = run;
  const register = (values: readonly string[]): void =>
    secrets.addCredentials(selectSecretsForSubstringMasking(values));
  register(listInputSecrets(inputs.values));
  register(listInputSecrets({ kubeconfig: env['KUBECONFIG'] ?? '' }));
  const maskSecrets: Invocation['maskSecrets'] = (values) => {
    register(values);
    run.maskSecrets(values);
  };
  return { ...run, maskSecrets, log: withMaskedArguments(run.log, secrets) };
};

/** A later job without the release's files prints the saved texts, and cannot know their secrets. */
export const withMaskedSavedState = (store: StateStore, secrets: SecretMasker): StateStore => ({
  ...store,
  save: (rollout, signal) => store.save(secrets.hide(rollout), signal),
  openOther: (deployment) => withMaskedSavedState(store.openOther(deployment), secrets),
});

/**
 * Registers the names, images and `env` credentials of each object that is read or created, which is all that a release
 * of an `image` can know. Secrets are left out, because Helm and the action also keep their records in them.
 */
export const withRegisteredObjects = (cluster: ConnectedCluster, secrets: SecretMasker): ConnectedCluster => {
  const register = (object: unknown): void => {
    if (isRecord(object) && object['kind'] !== 'Secret') secrets.addObjects([object as KubeObject]);
  };
  return {
    ...cluster,
    read: async (ref, signal) => {
      const result = await cluster.read(ref, signal);
      if (result.kind === 'ok') register(result.value);
      return result;
    },
    send: (request, options) => {
      register(request.body);
      return cluster.send(request, options);
    },
  };
};
