// Marks a function with a hot loop over bytes. On x86-64 it is compiled twice, and the loader takes
// the version with AVX2 and POPCNT if the processor has them. Every arm64 has vector instructions.
//
// At -O2, g++ vectorizes only a loop with a constant count, over `__restrict` pointers. Such a
// function must not throw, as g++ assumes that it does not.
#ifndef KINDRED_STRINGS_VECTORIZED_H_
#define KINDRED_STRINGS_VECTORIZED_H_

// The loader would run instrumented code before the sanitizer has started.
#if defined(__x86_64__) && !defined(__clang__) && !defined(__SANITIZE_ADDRESS__) && \
    !defined(__SANITIZE_THREAD__)
#define VECTORIZED [[gnu::target_clones("avx2", "default")]]
#else
#define VECTORIZED
#endif

#endif  // KINDRED_STRINGS_VECTORIZED_H_
