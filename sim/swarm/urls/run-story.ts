import { Violation, World } from '../world/world.ts';
import { FILE_BYTES, Site } from './site.ts';
import { URL_STORIES, type UrlStory, type UrlStoryName } from './stories.ts';

export interface UrlOptions {
  readonly story: UrlStoryName;
  readonly seed: number;
}

export interface UrlOutcome {
  /** The first check that failed. */
  readonly violation: string | undefined;
  /** Of the file, across the uplink. */
  readonly copies: number;
  /** Until the end of the story. */
  readonly seconds: number;
  /** See `World.fingerprint`. */
  readonly fingerprint: string;
}

export async function runUrlStory({ story, seed }: UrlOptions, print?: (line: string) => void): Promise<UrlOutcome> {
  const world = new World(seed, print);
  const told: UrlStory = URL_STORIES[story];
  const site = new Site(world, told);
  let seconds = Number.NaN;
  const play = async () => {
    await told.play(site);
    seconds = world.now / 1_000;
    await Promise.all(site.programs.map((program) => program.stop()));
    return undefined;
  };
  const describe = (error: Error) => (error instanceof Violation ? `${error.check}: ${error.message}` : error.stack);
  const violation = await world.run(play).catch(describe);
  return { violation, copies: site.server.sentBytes / FILE_BYTES, seconds, fingerprint: world.fingerprint };
}
