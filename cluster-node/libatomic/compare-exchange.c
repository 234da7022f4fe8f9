/*
 * The only function of libatomic that Node.js imports, for hosts without that library. It needs no other library.
 * See https://gcc.gnu.org/wiki/Atomic/GCCMM/LIbrary for the contract, and build.sh for the builds.
 */
#include <stdbool.h>
#include <stddef.h>

/* Guards the objects that no instruction can exchange. Compilers never access such an object inline. */
static int lock;

static void copy(void *to, const void *from, size_t size) {
  for (size_t at = 0; at < size; at++) ((char *)to)[at] = ((const char *)from)[at];
}

static bool exchange_under_lock(size_t size, char *object, char *expected, const char *desired) {
  while (__atomic_exchange_n(&lock, 1, __ATOMIC_SEQ_CST))
    while (__atomic_load_n(&lock, __ATOMIC_RELAXED)) continue;
  bool is_equal = true;
  for (size_t at = 0; at < size; at++) is_equal &= object[at] == expected[at];
  if (is_equal) copy(object, desired, size);
  else copy(expected, object, size);
  __atomic_store_n(&lock, 0, __ATOMIC_SEQ_CST);
  return is_equal;
}

/* Other code may access an aligned object of such a size inline, so a lock would not do. The two values may be unaligned. */
#define EXCHANGE_IF_ALIGNED(type)                                         \
  if (size == sizeof(type) && (size_t)object % sizeof(type) == 0) {       \
    type before, after;                                                   \
    __builtin_memcpy(&before, expected, sizeof(type));                    \
    __builtin_memcpy(&after, desired, sizeof(type));                      \
    type found = __sync_val_compare_and_swap((type *)object, before, after); \
    if (found == before) return true;                                     \
    __builtin_memcpy(expected, &found, sizeof(type));                     \
    return false;                                                         \
  }

/* The compiler reserves the exported name. */
bool compare_exchange(size_t, void *, void *, void *, int, int) __asm__("__atomic_compare_exchange");

/* Always sequentially consistent, which satisfies every memory order. */
bool compare_exchange(size_t size, void *object, void *expected, void *desired, int success_order, int failure_order) {
  (void)success_order, (void)failure_order;
  EXCHANGE_IF_ALIGNED(unsigned char)
  EXCHANGE_IF_ALIGNED(unsigned short)
  EXCHANGE_IF_ALIGNED(unsigned int)
  EXCHANGE_IF_ALIGNED(unsigned long)
#ifdef __x86_64__
  EXCHANGE_IF_ALIGNED(unsigned __int128)
#else
  /* On arm64, only a store proves that both halves were read together, and gcc's builtin omits it after a mismatch. */
  if (size == 16 && (size_t)object % 16 == 0) {
    unsigned long before[2], after[2], found[2];
    __builtin_memcpy(before, expected, 16);
    __builtin_memcpy(after, desired, 16);
    unsigned long low, high;
    unsigned int is_lost;
    __asm__ volatile(
        "1: ldaxp %[found0], %[found1], [%[object]]\n"
        "   cmp %[found0], %[before0]\n"
        "   ccmp %[found1], %[before1], 0, eq\n"
        "   csel %[low], %[after0], %[found0], eq\n"
        "   csel %[high], %[after1], %[found1], eq\n"
        "   stlxp %w[is_lost], %[low], %[high], [%[object]]\n"
        "   cbnz %w[is_lost], 1b"
        : [found0] "=&r"(found[0]), [found1] "=&r"(found[1]), [low] "=&r"(low), [high] "=&r"(high), [is_lost] "=&r"(is_lost)
        : [object] "r"(object), [before0] "r"(before[0]), [before1] "r"(before[1]), [after0] "r"(after[0]), [after1] "r"(after[1])
        : "cc", "memory");
    if (found[0] == before[0] && found[1] == before[1]) return true;
    __builtin_memcpy(expected, found, 16);
    return false;
  }
#endif
  return exchange_under_lock(size, object, expected, desired);
}
