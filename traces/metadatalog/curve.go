package metadatalog

// This file reduces a time series to the size of a picture.

// curve is a time series, reduced to as many intervals as fit in a picture. Each interval keeps its maximum.
type curve struct {
	from, width int64 // milliseconds
	parts       []int
	now         int
}

// maxParts is the maximum number of intervals. It is even, because adjacent intervals are merged in pairs when the
// limit is reached.
const maxParts = 600

// at records that the value is n from the given time on.
func (c *curve) at(time int64, n int) {
	if c.parts == nil {
		c.from, c.width, c.parts = time, 1, []int{c.now}
	}
	for c.width*maxParts <= time-c.from {
		for i := range c.parts {
			if i%2 == 0 {
				c.parts[i/2] = c.parts[i]
			} else {
				c.parts[i/2] = max(c.parts[i/2], c.parts[i])
			}
		}
		c.parts = c.parts[:(len(c.parts)+1)/2]
		c.width *= 2
	}
	for part := max(0, time-c.from) / c.width; int64(len(c.parts)) <= part; {
		c.parts = append(c.parts, c.now)
	}
	c.now = n
	last := &c.parts[len(c.parts)-1]
	*last = max(*last, n)
}
