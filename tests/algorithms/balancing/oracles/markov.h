// Exact small systems: N equal servers with exponential service of mean 1, FIFO, Poisson arrivals
// of rate rho N, as a Markov chain over the sorted queue lengths. Queues are cut off at a length
// that hardly occurs, and the chain is solved by the method of Gauss and Seidel.
#pragma once

#include <functional>
#include <vector>

namespace ballast::oracle {

// Queue lengths, the longest first.
using Lengths = std::vector<unsigned>;

// For given queues, the probability that an arrival joins a queue of each length. The entry is at
// the first queue of that length; the others are 0.
using Joins = std::function<std::vector<double>(const Lengths&)>;

// The shortest of `d` queues that are drawn with or without replacement; d = N: the shortest.
Joins shortest_of(unsigned d, bool replacement);
// Any idle server, or else any server.
Joins idle_or_any();

// The mean sojourn time. REQUIRES rho < 1; the states, which are few if servers are, fit in memory.
double mean_sojourn(unsigned servers, double rho, unsigned longest, const Joins& joins);

}  // namespace ballast::oracle
