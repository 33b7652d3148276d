// Wraps the cluster client so that it logs each delete, and refuses a delete without a UID precondition. The
// precondition prevents deleting a newer object with the same name. Dry runs are exempt.

import { formatObjectRef } from '../../base/kube/refs.ts';
import type { Cluster } from '../../base/ports/cluster.ts';
import { asRecord, asString } from '../../base/util/shape.ts';

export const withGuardedDeletes = <Client extends Cluster>(cluster: Client, log: (text: string) => void): Client => {
  const sendWithDeleteGuard: Cluster['send'] = async (request, options) => {
    if (request.verb !== 'delete' || options.dryRun) return cluster.send(request, options);
    const uid = asString(asRecord(asRecord(request.body)['preconditions'])['uid']);
    if (!uid) return { kind: 'invalid', message: 'the action deletes only objects whose UID it knows', causes: [] };
    const result = await cluster.send(request, options);
    if (result.kind === 'ok') log(`Deleted ${formatObjectRef(request.ref)} (UID ${uid})`);
    return result;
  };
  return { ...cluster, send: sendWithDeleteGuard };
};
