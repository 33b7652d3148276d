// Describes how a release changes the ports of stable's Service.
import { z } from 'zod';
import { countSchema, type Infer, objectNameSchema, textSchema } from './schema.ts';

export const servicePortSchema = z.object({
  name: textSchema.exactOptional(),
  port: countSchema,
  targetPort: z.union([countSchema, textSchema]).exactOptional(),
  protocol: textSchema.exactOptional(),
  appProtocol: textSchema.exactOptional(),
});
type PlannedPort = Infer<typeof servicePortSchema>;

export const portChangeSchema = z.object({
  service: objectNameSchema,
  before: z.array(servicePortSchema),
  after: z.array(servicePortSchema),
});
export type PortChange = Infer<typeof portChangeSchema>;

export const isSameServicePort = (a: PlannedPort, b: PlannedPort): boolean =>
  a.port === b.port && (a.protocol ?? 'TCP') === (b.protocol ?? 'TCP');

/** Finds the port that replaces one: by its number, by its name, or as the Service's only port. */
const findSuccessorPort = (port: PlannedPort, { before, after }: PortChange): PlannedPort | undefined =>
  after.find((candidate) => isSameServicePort(port, candidate)) ??
  after.find(({ name }) => name === port.name) ??
  (before.length === 1 && after.length === 1 ? after[0] : undefined);

export const getTargetPort = ({ port, targetPort }: PlannedPort): string | number => targetPort ?? port;

/** Returns the old ports, to which the route still sends, with the target ports of the new version. */
export const listRetargetedPorts = (change: PortChange): readonly PlannedPort[] =>
  change.before.map((port) => {
    const successor = findSuccessorPort(port, change) ?? port;
    return { ...successor, port: port.port, targetPort: getTargetPort(successor), name: port.name ?? '' };
  });

/** Lists the target ports that move, as texts. */
export const listTargetPortMoves = (change: PortChange): readonly { readonly from: string; readonly to: string }[] =>
  change.before
    .map((port) => ({
      from: `${getTargetPort(port)}`,
      to: `${getTargetPort(findSuccessorPort(port, change) ?? port)}`,
    }))
    .filter(({ from, to }) => from !== to);

/** The canary's Service has the ports that the route uses today, and those that the release adds. */
export const listCanaryServicePorts = (change: PortChange): readonly PlannedPort[] => {
  const added = change.after.filter((port) => !change.before.some((old) => isSameServicePort(old, port)));
  const ports = [...listRetargetedPorts(change), ...added];
  // With several ports, each needs a name of its own.
  return ports.map((port, index) => {
    const isNameUsable =
      ports.length === 1 || (port.name && ports.findIndex(({ name }) => name === port.name) === index);
    return isNameUsable ? port : { ...port, name: `port-${index}` };
  });
};

/** Translates a port of stable's pods, such as that of a check, to the port on which the canary listens. */
export const toCanaryPodPort = (port: string, changes: readonly PortChange[] = []): string =>
  changes.flatMap(listTargetPortMoves).find(({ from }) => from === port)?.to ?? port;
