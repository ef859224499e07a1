import {
  Cipher,
  MemoryDisk,
  openMemoryStorage,
  rebuildMemoryStorage,
  refoundMemoryStorage,
  retireMemoryStorage,
} from "../src/index.ts";
import { storageContract } from "./contract/storage.ts";

const key = { id: "0123456789abcdef", secret: Buffer.alloc(32, 7) };

const variants = {
  "memory storage": () => ({}),
  "encrypted memory storage": () => ({ cipher: new Cipher([key]) }),
  "memory storage with files for all entries": () => ({ largeBytesMin: 0 }),
};

for (const [name, options] of Object.entries(variants)) {
  storageContract(name, async () => {
    const disk = new MemoryDisk();
    const own = { disk, ...options() };
    return {
      open: (options) => openMemoryStorage({ ...options, ...own }),
      rebuild: (options) => rebuildMemoryStorage({ ...options, ...own }),
      refound: (options) => refoundMemoryStorage({ ...options, ...own }),
      retire: (options) => retireMemoryStorage({ ...options, ...own }),
      lose: async (file) => disk.lose(file),
      remove: async () => undefined,
    };
  });
}
