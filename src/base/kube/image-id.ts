/** The digest of the image that a container runs, without the repository name that the node reported with it. */
interface ImageId {
  readonly digest: string;
  /**
   * Whether this is the digest of the registry manifest or of the image config. Every image has both, and they differ.
   */
  readonly digestType: 'manifest' | 'config';
}

/**
 * Parses an `imageID` from a pod's status. The format depends on the container runtime.
 *
 * containerd reports the node's first `name@digest` for the image, which may not be the name that the pod used. Without
 * one, it reports the config digest (v2.4.3, internal/cri/server/container_status.go). The kubelet passes that on
 * (v1.37.3, pkg/kubelet/kubelet_pods.go). cri-dockerd adds the prefix `docker-pullable://` or `docker://`
 * (core/convert.go). CRI-O may omit `sha256:`.
 */
const parseImageId = (text: string): ImageId => {
  const id = text.replace(/^[a-z-]+:\/\//, '');
  const atSignIndex = id.lastIndexOf('@');
  if (atSignIndex >= 0) return { digest: id.slice(atSignIndex + 1), digestType: 'manifest' };
  return { digest: /^[0-9a-f]{64}$/.test(id) ? `sha256:${id}` : id, digestType: 'config' };
};

/**
 * Returns the digest under which a registry serves the image. Returns null if the node has only a local ID, as for a
 * side-loaded image.
 */
export const findRegistryDigest = (id: string): string | null => {
  const { digest, digestType } = parseImageId(id);
  return digestType === 'manifest' && /^sha(?:256:[0-9a-f]{64}|512:[0-9a-f]{128})$/.test(digest) ? digest : null;
};

export const isSameImageId = (a: string, b: string): boolean => parseImageId(a).digest === parseImageId(b).digest;

/**
 * True if both image IDs are manifest digests or both are config digests. Only then do different IDs prove different
 * images.
 */
export const isSameDigestType = (a: string, b: string): boolean =>
  parseImageId(a).digestType === parseImageId(b).digestType;

/**
 * Returns `name@digest` for an image reference that is pinned by digest, because a node cannot run any other image for
 * it. Returns null for a reference with only a tag, because a tag can move.
 */
export const getPinnedImageId = (image: string): string | null => {
  const [, name, digest] = /^(.+?)(?::[^/:@]+)?@(.+)$/.exec(image) ?? [];
  return name === undefined || digest === undefined ? null : `${name}@${digest}`;
};
