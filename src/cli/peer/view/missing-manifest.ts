/** Returns the warning for a download with `ContentStatus.isManifestMissing`. */
export function missingManifest(path: string): string {
  return `${path} has all its bytes, but no peer sent its modes, times, links and empty folders. Get it again while its publisher is running`;
}
