/** What a node says that a container runs, without the name that the node happened to say it with. */
interface ImageId {
  readonly digest: string;
  /** Of what a registry serves under a name, or of the image's own configuration: one image has one of each, and they differ. */
  readonly of: 'manifest' | 'config';
}

/**
 * An `imageID` of a pod's status. containerd answers with the first `name@digest` that the node has for the image,
 * whichever name the pod asked for, and with the configuration's digest where it has none (v2.4.3,
 * internal/cri/server/container_status.go); the kubelet hands that on (v1.37.3, pkg/kubelet/kubelet_pods.go). cri-dockerd does
 * the same with `docker-pullable://` and `docker://` before it (core/convert.go), and CRI-O may leave `sha256:` out.
 */
const readId = (text: string): ImageId => {
  const id = text.replace(/^[a-z-]+:\/\//, '');
  const at = id.lastIndexOf('@');
  if (at >= 0) return { digest: id.slice(at + 1), of: 'manifest' };
  return { digest: /^[0-9a-f]{64}$/.test(id) ? `sha256:${id}` : id, of: 'config' };
};

/** The digest by which a registry serves the image. null: the node has only a local ID, as for an image that was side-loaded. */
export const registryDigest = (id: string): string | null => {
  const { digest, of } = readId(id);
  return of === 'manifest' && /^sha(?:256:[0-9a-f]{64}|512:[0-9a-f]{128})$/.test(digest) ? digest : null;
};

export const isSameId = (one: string, other: string): boolean => readId(one).digest === readId(other).digest;

/** Whether two ids that differ are of different images: a manifest's digest and a configuration's say nothing of each other. */
export const isSameKindOfId = (one: string, other: string): boolean => readId(one).of === readId(other).of;

/**
 * The id that a reference with a digest has, whatever the node calls the image: the node cannot run another one. null: a
 * tag, which may lead elsewhere tomorrow.
 */
export const pinnedId = (image: string): string | null => {
  const [, name, digest] = /^(.+?)(?::[^/:@]+)?@(.+)$/.exec(image) ?? [];
  return name === undefined || digest === undefined ? null : `${name}@${digest}`;
};
