// Every delete of the action passes through here, so that none can hit a newer object of the same name, or go unlogged.
import type { Cluster } from '../../ports/cluster.ts';
import { fieldsOf, textOf } from '../../util/shape.ts';
import { refText } from '../objects/objects.ts';

export const withGuardedDeletes = <Client extends Cluster>(cluster: Client, log: (text: string) => void): Client => {
  const send: Cluster['send'] = async (request, options) => {
    if (request.verb !== 'delete' || options.dryRun) return cluster.send(request, options);
    const uid = textOf(fieldsOf(fieldsOf(request.body)['preconditions'])['uid']);
    if (!uid) return { kind: 'invalid', message: 'the action deletes only objects whose UID it knows', causes: [] };
    const answer = await cluster.send(request, options);
    if (answer.kind === 'ok') log(`Deleted ${refText(request.ref)} (UID ${uid})`);
    return answer;
  };
  return { ...cluster, send };
};
