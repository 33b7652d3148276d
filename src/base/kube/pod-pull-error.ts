// Reduces the kubelet's error for a failed image pull to the registry's answer.

/**
 * The kubelet, gRPC and containerd each put a prefix before the error, and most prefixes repeat the image name.
 * test/unit/base/kube/pod-start.test.ts has such an error from a real node.
 */
const IMAGE_PREFIX =
  /(?:Back-off pulling image|failed to (?:pull (?:and unpack )?image|resolve reference)) "([^"]+)": /gi;
const STATUS_PREFIX = /(?<=: )ErrImagePull: |rpc error: code = \w+ desc = /g;

const findImageName = (error: string): string | undefined => [...error.matchAll(IMAGE_PREFIX)].at(-1)?.[1];

/** Returns a text such as `ErrImagePull: not found`. Unknown wording is kept. */
export const condensePullError = (error: string): string => {
  const image = findImageName(error);
  const text = error.replace(IMAGE_PREFIX, '').replace(STATUS_PREFIX, '');
  return image === undefined ? text : text.replace(`: ${image}: `, ': ');
};

/** The image comes last, so that a shortened headline keeps the registry's answer. */
export const describePullErrorWithImage = (error: string): string => {
  const image = findImageName(error);
  const text = condensePullError(error);
  return image === undefined || text.includes(image) ? text : `${text} (image ${image})`;
};
